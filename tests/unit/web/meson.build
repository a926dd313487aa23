# SPDX-License-Identifier: MIT
# Only where node is installed: nothing else here needs it. A sanitized build would only repeat these tests.
node_js = find_program('node', 'nodejs', required: false)
if get_option('b_sanitize') == 'none' and node_js.found()
  test('editor_words', node_js, args: files('test_editor.mjs'), suite: 'unit', timeout: 60, protocol: 'tap')
  test('cluster_nodes', node_js, args: files('test_cluster.mjs'), suite: 'unit', timeout: 60, protocol: 'tap')
  test('merged_lists', node_js, args: files('test_list.mjs'), suite: 'unit', timeout: 60, protocol: 'tap')
  test('alignment', node_js, args: files('test_alignment.mjs'), suite: 'unit', timeout: 60, protocol: 'tap')
  test('changes_at_once', node_js, args: files('test_batch.mjs'), suite: 'unit', timeout: 60, protocol: 'tap')
  test('line_ends', node_js, args: files('test_line_ends.mjs'), suite: 'unit', timeout: 60, protocol: 'tap')
  if core_found
    test('editor_moments', node_js, args: [files('test_moments.mjs'), core_modules['weft_core_full']], suite: 'unit',
         timeout: 60, protocol: 'tap')
  endif
endif
