# SPDX-License-Identifier: MIT
# config is a library; serve assembles a node; cli has the commands.
subdir('config')
subdir('serve')
subdir('cli')
