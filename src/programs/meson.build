# SPDX-License-Identifier: MIT
# config is a library; serve assembles a node; cli has the commands, except for sync and hook.
subdir('config')
subdir('serve')
subdir('sync')
subdir('hook')
subdir('cli')
