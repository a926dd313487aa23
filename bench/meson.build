# SPDX-License-Identifier: MIT
measured = get_option('b_sanitize') == 'none' # sanitized builds are not benchmarked

executable('bench_store', 'store.c',
  include_directories: root_inc,
  dependencies: io_dep,
  build_by_default: measured)

executable('bench_core', 'core.c', 'core_main.c', 'core_measure.c', 'instructions.c',
  include_directories: root_inc,
  dependencies: [trace_dep, message_dep],
  build_by_default: measured)

executable('bench_worst', 'worst.c',
  include_directories: root_inc,
  dependencies: trace_dep,
  build_by_default: measured)

executable('bench_crowd', 'crowd.c',
  include_directories: root_inc,
  dependencies: trace_dep,
  build_by_default: measured)
