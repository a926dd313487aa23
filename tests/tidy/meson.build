# SPDX-License-Identifier: MIT
test('tidy', find_program('tidy'), args: [meson.project_source_root(), meson.project_build_root()],
  depends: [weft_binary, libweft, libweft_static, node_lib], suite: 'tidy', timeout: 120, protocol: 'tap')
