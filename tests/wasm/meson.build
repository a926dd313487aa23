# SPDX-License-Identifier: MIT
# Checks data from other platforms against the native library: the WebAssembly core in Node.js, and a big-endian machine
# in qemu. Skipped if these are missing.
native_history = executable('native_history', 'history.c', dependencies: rich_dep)

wasm_node = find_program('node', 'nodejs', required: core_needs)
if core_found and wasm_node.found()
  test('wasm_core', wasm_node,
    args: [files('check.mjs'), core_modules['weft_core'],
           core_modules['weft_core_full'], native_history, meson.current_source_dir() / '../golden'],
    suite: ['golden', 'full'], timeout: 120, protocol: 'tap')
endif

big_endian_linker = find_program('s390x-linux-gnu-gcc', required: false) # clang uses its linker and its runtime
big_endian_run = find_program('qemu-s390x', required: false)
if core_clang.found() and big_endian_linker.found() and big_endian_run.found()
  big_endian_history = custom_target('big_endian_history',
    input: base_sources + crdt_sources + codec_sources + doc_sources + rich_sources +
           files('../../src/web/core/blake2b.c', 'history.c'),
    output: 'big_endian_history',
    command: [core_clang, '--target=s390x-linux-gnu', '-static', '-std=c23', '-D_GNU_SOURCE', '-O1',
              '-I', meson.project_source_root() / 'include', '-I', meson.project_source_root() / 'src',
              '-I', meson.project_source_root() / 'src/web/core/libc', '@INPUT@', '-o', '@OUTPUT@'])
  test('big_endian', find_program('big_endian.sh'),
    args: [big_endian_run.full_path(), big_endian_history, native_history], suite: 'torture', timeout: 600)
endif
