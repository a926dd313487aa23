# SPDX-License-Identifier: MIT

test('batch', executable('test_batch', 'test_batch.c', dependencies: [doc_dep, criterion], kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('cursor', executable('test_cursor', 'test_cursor.c', dependencies: [doc_dep, criterion], kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('diff', executable('test_diff', 'test_diff.c', dependencies: [doc_dep, criterion], kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('diff_words', executable('test_diff_words', 'test_diff_words.c', dependencies: [doc_dep, criterion],
    kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('undo', executable('test_undo', 'test_undo.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('history', executable('test_history', 'test_history.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('fork', executable('test_fork', 'test_fork.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('labels', executable('test_labels', 'test_labels.c', 'test_authors.c',
    dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('lines', executable('test_lines', 'test_lines.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('parked', executable('test_parked', 'test_parked.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('chain', executable('test_chain', 'test_chain.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('kinds', executable('test_kinds', 'test_kinds.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('work', executable('test_work', 'test_work.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)

test('conflicts', executable('test_conflicts', 'test_conflicts.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)
