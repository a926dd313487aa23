# SPDX-License-Identifier: MIT
foreach name, sources : {
  'cluster_ids': [],
  'malformed': ['../../golden/golden.c'],
  'pack': ['../../support/allocator.c'],
  'times': ['../../support/deltas.c'],
}
  test('codec_' + name,
    executable('test_codec_' + name, 'test_' + name + '.c', sources,
      include_directories: root_inc, dependencies: [doc_dep, message_dep, criterion], kwargs: quick_build),
    suite: 'unit', timeout: 300, protocol: 'tap', args: ['--tap=/dev/stdout', '--quiet'],
    env: {'WEFT_GOLDEN': meson.project_source_root() / 'tests/golden'})
endforeach
