# SPDX-License-Identifier: MIT
node_sources += files(
  'archive.c',
  'archive_recovery.c',
  'archive_save.c',
  'disk.c',
  'documents.c',
  'feeds.c',
  'feeds_retire.c',
  'journal.c',
  'journal_batch.c',
  'journal_start.c',
  'summary.c',
)
