# SPDX-License-Identifier: MIT
node_sources += files(
  'contacts.c',
  'handover.c',
  'held.c',
  'held_read.c',
  'offers.c',
  'offers_serve.c',
  'sweep.c',
)
