# SPDX-License-Identifier: MIT
if find_program('spin', required: false).found()
  test('model of the hand-over', find_program('handover.py'), suite: ['model', 'full'], timeout: 600, protocol: 'tap')
endif
