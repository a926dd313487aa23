# SPDX-License-Identifier: MIT
# Properties, checked in random rounds. tests/support/property.h explains how to reproduce a failure.
foreach name : ['algebra', 'build', 'fork', 'history', 'hostile', 'initial', 'interleaving', 'memory', 'model',
                'rejection', 'undo', 'units']
  test(name,
    executable('test_property_' + name, 'test_' + name + '.c', dependencies: test_support_dep),
    suite: 'property', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)
endforeach
# The same properties, with small tree nodes and short text pages.
foreach name : ['build', 'history', 'interleaving', 'memory', 'model']
  test(name + '_small',
    executable('test_property_' + name + '_small', 'test_' + name + '.c',
      dependencies: test_small_dep),
    suite: 'property', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)
endforeach
test('traces',
  executable('test_property_traces', 'test_traces.c', dependencies: [test_support_dep, trace_dep]),
  suite: 'traces', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 600)
