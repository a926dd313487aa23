# SPDX-License-Identifier: MIT
hook_sources = files(
  'command_hook.c',
  'hook_events.c',
)
