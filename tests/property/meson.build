# SPDX-License-Identifier: MIT
# Properties, checked in random rounds. tests/support/property.h explains how to reproduce a failure.
properties = {}
foreach name : ['algebra', 'build', 'fork', 'history', 'hostile', 'initial', 'interleaving', 'memory', 'merge',
                'labels', 'model', 'rejection', 'rich', 'undo', 'units']
  properties += {name: executable('test_property_' + name, 'test_' + name + '.c', dependencies: test_support_dep)}
endforeach
foreach name : ['merge_moves', 'merge_rich', 'merge_tables']
  properties += {name: executable('test_property_' + name, 'test_' + name + '.c', 'senders.c',
    dependencies: [test_support_dep, format_dep, message_dep])}
endforeach
properties += {'merge_check':
  executable('test_property_merge_check', 'test_merge_check.c', 'merge_reports.c',
    dependencies: [test_support_dep, node_dep])}
properties += {'canonical_order': executable('test_property_canonical_order', 'test_canonical_order.c',
  '../../src/programs/cli/canonical_order.c', dependencies: test_support_dep)}
# The same properties, with small tree nodes and short text pages.
foreach name : ['build', 'history', 'interleaving', 'memory', 'model', 'rich']
  properties += {name + '_small':
    executable('test_property_' + name + '_small', 'test_' + name + '.c', dependencies: test_small_dep)}
endforeach
# The model runs a million atoms of either policy: half of them in ./dev test, and the other half, from another seed, in
# the suite `full`.
half_of_the_atoms = {'WEFT_ATOMS': '500000'}
foreach name, program : properties
  test(name, program, env: name == 'model' ? half_of_the_atoms : {},
    suite: name.endswith('_small') ? ['property', 'full'] : 'property',
    args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)
endforeach
if get_option('b_sanitize') == 'none'
  test('model_second_half', properties['model'], env: half_of_the_atoms + {'WEFT_SEED': '2'},
    suite: ['property', 'full'], args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)
endif

traces = executable('test_property_traces', 'test_traces.c', dependencies: [test_support_dep, trace_dep])
test('traces', traces,
  suite: ['traces', 'full'], args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 600)
