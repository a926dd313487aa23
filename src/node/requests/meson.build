# SPDX-License-Identifier: MIT
node_sources += files(
  'change_log.c',
  'changes.c',
  'download.c',
  'endpoints.c',
  'request.c',
  'request_access.c',
  'request_edit.c',
  'request_label.c',
  'request_list.c',
  'request_members.c',
  'request_read.c',
  'request_recovery.c',
  'request_rich.c',
  'request_version.c',
  'response.c',
  'watch.c',
)
