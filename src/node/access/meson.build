# SPDX-License-Identifier: MIT
node_sources += files(
  'audit.c',
  'colleagues.c',
  'list.c',
  'principal.c',
  'rules.c',
  'sender.c',
  'shard_map.c',
  'shard_map_edit.c',
  'writers.c',
)
