# SPDX-License-Identifier: MIT
# Test vectors for everything that is sent or stored, checked in both directions. tests/contract reads store_frames.txt.
test('golden',
  executable('test_golden', 'golden.c', 'test_documents.c', 'test_messages.c', 'test_notes.c', 'test_records.c',
    'test_receipts.c', '../support/deltas.c',
    include_directories: root_inc, dependencies: [io_dep, criterion], kwargs: quick_build),
  suite: 'golden', timeout: 300, protocol: 'tap', args: ['--tap=/dev/stdout', '--quiet'],
  env: {'WEFT_GOLDEN': meson.current_source_dir()})
