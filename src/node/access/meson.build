# SPDX-License-Identifier: MIT
node_sources += files(
  'audit.c',
  'list.c',
  'principal.c',
  'rules.c',
  'sender.c',
  'writers.c',
)
