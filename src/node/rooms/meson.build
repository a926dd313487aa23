# SPDX-License-Identifier: MIT
node_sources += files(
  'authors.c',
  'catalog.c',
  'edit.c',
  'edit_admit.c',
  'epoch.c',
  'heal.c',
  'checkpoint.c',
  'recovery.c',
  'replay.c',
  'renewal.c',
  'room.c',
  'room_patches.c',
  'stage.c',
)
