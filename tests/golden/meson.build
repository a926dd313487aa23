# SPDX-License-Identifier: MIT
# Test vectors for everything that is sent or stored, checked in both directions. tests/contract reads store_frames.txt.
test('golden',
  executable('test_golden', 'golden.c', 'test_documents.c', 'test_messages.c', 'test_notes.c', 'test_records.c',
    'test_archive.c', 'test_labels.c', 'test_links.c', 'test_receipts.c', '../support/deltas.c',
    include_directories: root_inc, dependencies: [io_dep, criterion], kwargs: quick_build),
  suite: 'golden', timeout: 300, protocol: 'tap', args: ['--tap=/dev/stdout', '--quiet'],
  env: {'WEFT_GOLDEN': meson.current_source_dir()})

test('second_reader', import('python').find_installation('python3'), args: files('check_reader.py'),
  env: {
    'WEFT_BINARY': weft_binary.full_path(),
    'WEFT_LIBRARY': test_libweft.full_path(),
    'WEFT_PRELOAD': get_option('b_sanitize') == 'none' ? '' :
      run_command(cc, '-print-file-name=libasan.so', check: true).stdout().strip(),
    'PYTHONDONTWRITEBYTECODE': '1',
    'PYTHONPATH': meson.project_source_root() / 'tests/integration',
  },
  depends: test_libweft, suite: 'golden', timeout: 300, protocol: 'tap')
