# SPDX-License-Identifier: MIT
foreach name : ['bytes', 'list', 'map', 'pool', 'slots']
  test('base_' + name,
    executable('test_base_' + name, 'test_' + name + '.c', '../../support/allocator.c',
      include_directories: root_inc, dependencies: [base_dep, criterion], kwargs: quick_build),
    suite: 'unit', timeout: 300, protocol: 'tap', args: ['--tap=/dev/stdout', '--quiet'])
endforeach
