# SPDX-License-Identifier: MIT
node_sources += files(
  'changes.c',
  'download.c',
  'request.c',
  'request_access.c',
  'response.c',
  'request_edit.c',
  'request_label.c',
  'request_list.c',
  'request_members.c',
  'request_past.c',
  'request_read.c',
  'request_recovery.c',
  'request_take.c',
  'request_version.c',
  'watch.c',
)
