# SPDX-License-Identifier: MIT
node_sources += files(
  'contacts.c',
  'handover.c',
)
