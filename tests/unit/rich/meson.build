# SPDX-License-Identifier: MIT
test('rich_cases', executable('test_rich', 'test_rich.c', dependencies: test_support_dep, kwargs: quick_build),
  suite: 'unit', args: ['--tap=/dev/stdout', '--quiet'], protocol: 'tap', timeout: 300)
