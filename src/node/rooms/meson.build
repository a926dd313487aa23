# SPDX-License-Identifier: MIT
node_sources += files(
  'authors.c',
  'catalog.c',
  'checkpoint.c',
  'comment_quota.c',
  'edit.c',
  'edit_admit.c',
  'epoch.c',
  'heal.c',
  'recovery.c',
  'renewal.c',
  'replay.c',
  'room.c',
  'room_cache.c',
  'room_patches.c',
  'room_reader.c',
  'stage.c',
)
