# SPDX-License-Identifier: MIT
test('config', executable('test_config', 'test_config.c', dependencies: [config_dep, criterion], kwargs: quick_build),
  suite: 'unit', timeout: 300, protocol: 'tap', args: ['--tap=/dev/stdout', '--quiet'])
test('latency', executable('test_latency', 'test_latency.c', '../../../bench/latency.c',
    include_directories: root_inc, dependencies: criterion, kwargs: quick_build),
  suite: 'unit', timeout: 300, protocol: 'tap', args: ['--tap=/dev/stdout', '--quiet'])
