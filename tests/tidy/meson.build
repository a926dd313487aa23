# SPDX-License-Identifier: MIT
test('tidy', find_program('tidy'), args: [meson.project_source_root(), meson.project_build_root()],
  depends: [weft_binary, libweft, libweft_static, node_lib], suite: 'tidy', timeout: 120, protocol: 'tap')

# The JavaScript in src, as ./dev lint checks it. Each tool has its settings in src/web.
if web_found and import('fs').exists('../../src/web/node_modules/.bin/eslint')
  foreach name, command : {
    'prettier': ['node_modules/.bin/prettier', '--check', '**/*.{js,mjs}'],
    'eslint': ['node_modules/.bin/eslint'],
    'tsc': ['node_modules/.bin/tsc'],
    'tsc_tools': ['node_modules/.bin/tsc', '-p', 'tsconfig.tools.json'],
  }
    test(name, web_node, args: command,
      workdir: meson.project_source_root() / 'src/web', suite: 'tidy', timeout: 300, priority: 10)
  endforeach
endif
