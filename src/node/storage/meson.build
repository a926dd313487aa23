# SPDX-License-Identifier: MIT
node_sources += files(
  'doc_store.c',
  'doc_store_recovery.c',
  'doc_store_save.c',
  'disk.c',
  'documents.c',
  'feeds.c',
  'feeds_retire.c',
  'journal.c',
  'journal_batch.c',
  'journal_start.c',
  'summary.c',
)
