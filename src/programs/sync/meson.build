# SPDX-License-Identifier: MIT
sync_sources = files(
  'command_sync.c',
  'sync_branch.c',
  'sync_file.c',
  'sync_folder.c',
  'sync_images.c',
  'sync_merge.c',
  'sync_pairs.c',
  'sync_pass.c',
  'sync_report.c',
  'sync_scan.c',
)
