# SPDX-License-Identifier: MIT
# config, client and trace are libraries; serve assembles a node; cli combines them all into the binary.
subdir('config')
subdir('client')
subdir('trace')
subdir('serve')
subdir('cli')
