# SPDX-License-Identifier: MIT
node_sources += files(
  'chains.c',
  'cluster_id.c',
  'compare.c',
  'compare_collect.c',
  'digests.c',
  'fetch.c',
  'gossip.c',
  'members.c',
  'members_dial.c',
  'pull.c',
  'pull_serve.c',
  'rebuild.c',
  'replicas.c',
  'spread.c',
  'spread_ask.c',
  'upgrade.c',
)
