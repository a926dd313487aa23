# SPDX-License-Identifier: MIT
public_headers = files(
  'weft/cursor.h',
  'weft/doc.h',
  'weft/history.h',
  'weft/labels.h',
  'weft/memory.h',
  'weft/rich.h',
  'weft/status.h',
  'weft/undo.h',
  'weft/version.h',
  'weft/weft.h',
)
install_headers(public_headers, subdir: 'weft')
