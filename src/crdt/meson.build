# SPDX-License-Identifier: MIT
crdt_sources = files(
  'agents.c',
  'chain.c',
  'covers.c',
  'filter.c',
  'oplog.c',
  'parking.c',
  'rga.c',
  'rga_apply.c',
  'rga_build.c',
  'rga_check.c',
  'rga_check_order.c',
  'rga_delete.c',
  'rga_insert.c',
  'rga_load.c',
  'rga_load_slots.c',
  'rga_place.c',
  'rga_restore.c',
  'rga_revive.c',
  'rga_rules.c',
  'rga_same.c',
  'rga_undelete.c',
  'rga_undo.c',
  'text.c',
  'tree.c',
  'tree_edit.c',
  'tree_load.c',
)
# Left out of the small WebAssembly module, whose documents have all of their text (src/web/core).
crdt_collecting_sources = files('gaps.c', 'rga_collect.c', 'rga_gaps.c', 'sums.c', 'text_gone.c')
crdt_sources += crdt_collecting_sources
crdt_lib = static_library('weft_crdt', crdt_sources,
  include_directories: root_inc,
  dependencies: [base_dep],
  gnu_symbol_visibility: 'hidden',
  override_options: hot)
crdt_dep = declare_dependency(
  link_with: crdt_lib,
  include_directories: root_inc,
  dependencies: [base_dep])
