# SPDX-License-Identifier: MIT
trace_lib = static_library('weft_trace',
  files('replay.c', 'trace.c', 'trace_find.c', 'trace_generate.c', 'trace_read.c', 'trace_write.c'),
  include_directories: root_inc,
  dependencies: [rich_dep, jansson, zlib],
  gnu_symbol_visibility: 'hidden')
trace_dep = declare_dependency(
  link_with: trace_lib,
  include_directories: root_inc,
  dependencies: [rich_dep, jansson, zlib])
