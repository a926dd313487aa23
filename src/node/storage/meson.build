# SPDX-License-Identifier: MIT
node_sources += files(
  'doc_store.c',
  'doc_store_recovery.c',
  'disk.c',
  'documents.c',
  'feeds.c',
  'file.c',
  'fingerprint.c',
  'journal.c',
  'pace.c',
  'summary.c',
)
