# SPDX-License-Identifier: MIT
format_sources = files(
  'format.c',
  'html.c',
  'markdown_inline.c',
  'markdown_read.c',
  'markdown_write.c',
  'schema.c',
  'suggestions.c',
  'verbatim.c',
  'vocabulary.c',
)
node_sources += format_sources + files('export.c')
