# SPDX-License-Identifier: MIT
# Properties, checked in random rounds. tests/support/property.h explains how to reproduce a failure.
properties = {}
foreach name : ['algebra', 'build', 'fork', 'history', 'hostile', 'initial', 'interleaving', 'memory', 'model',
                'rejection', 'undo', 'units']
  properties += {name: executable('test_property_' + name, 'test_' + name + '.c', dependencies: test_support_dep)}
endforeach
# The same properties, with small tree nodes and short text pages.
foreach name : ['build', 'history', 'interleaving', 'memory', 'model']
  properties += {name + '_small':
    executable('test_property_' + name + '_small', 'test_' + name + '.c', dependencies: test_small_dep)}
endforeach
# These stop after so many atoms of either policy; in ./dev torture, after a million.
atoms = {'model': '500000', 'model_small': '200000'}
foreach name, program : properties
  test(name, program, env: name in atoms ? {'WEFT_ATOMS': atoms[name]} : {},
    suite: 'property', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)
  if name in atoms
    test('torture_' + name, program,
      suite: 'torture', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)
  endif
endforeach

# Two of the recorded histories take twice as long as the seven others together.
traces = executable('test_property_traces', 'test_traces.c', dependencies: [test_support_dep, trace_dep])
test('traces', traces, env: {'WEFT_LEAVE_OUT': 'egwalker git-makefile'},
  suite: 'traces', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 600)
test('torture_traces', traces,
  suite: 'torture', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 600)
