# SPDX-License-Identifier: MIT
doc_sources = files(
  'diff.c',
  'diff_lines.c',
  'diff_words.c',
  'doc.c',
  'doc_carry.c',
  'doc_delta.c',
  'doc_edit.c',
  'doc_initial.c',
  'doc_inspect.c',
  'doc_read.c',
  'doc_snapshot.c',
  'doc_text_reader.c',
  'fork.c',
  'fork_rebuild.c',
  'history.c',
  'labels.c',
  'past.c',
  'undo.c',
)
doc_lib = static_library('weft_doc', doc_sources,
  include_directories: root_inc,
  dependencies: [codec_dep],
  gnu_symbol_visibility: 'hidden',
  override_options: hot)
doc_dep = declare_dependency(
  link_with: doc_lib,
  include_directories: root_inc,
  dependencies: [codec_dep])
