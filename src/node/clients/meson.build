# SPDX-License-Identifier: MIT
node_sources += files(
  'acks.c',
  'client_edit.c',
  'fanout.c',
  'here.c',
  'people.c',
  'presence.c',
  'presence_peers.c',
  'rights.c',
  'client.c',
  'client_frame.c',
  'subscription.c',
  'waiting.c',
)
