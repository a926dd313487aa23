# SPDX-License-Identifier: MIT
foreach name : ['load', 'oplog', 'parking', 'text']
  test('crdt_' + name,
    executable('test_crdt_' + name, 'test_' + name + '.c', '../../support/allocator.c',
      include_directories: root_inc, dependencies: [crdt_dep, criterion], kwargs: quick_build),
    suite: 'unit', timeout: 300, protocol: 'tap', args: ['--tap=/dev/stdout', '--quiet'])
endforeach
