# SPDX-License-Identifier: MIT
node_sources += files(
  'format.c',
  'html.c',
  'markdown_read.c',
  'markdown_write.c',
  'suggestions.c',
  'vocabulary.c',
)
