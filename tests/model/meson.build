# SPDX-License-Identifier: MIT
# The model runs none of weft's code, so a sanitized build would only repeat it.
if get_option('b_sanitize') == 'none' and find_program('spin', required: false).found()
  test('model of the hand-over', find_program('handover.py'), suite: ['model', 'full'], timeout: 600, protocol: 'tap')
endif
