# SPDX-License-Identifier: MIT
# The browser client in Node.js, against real nodes. `client` waits a minute for its timers, on any machine.
if web_found
  foreach name, limit : {'parts': 60, 'types': 120, 'client': 300, 'offline': 300, 'listeners': 120,
      'storage': 120, 'access': 120, 'clusters': 120, 'random': 120, 'yjs': 120, 'rich_document': 120,
      'rich_editors': 300, 'rich_random': 600}
    test('client_' + name, web_node, args: [files(name + '.mjs'), meson.current_source_dir() / '../golden'],
      env: {'WEFT_BINARY': weft_binary.full_path(), 'WEFT_CORE': core_modules['weft_core'].full_path()},
      depends: [weft_binary, core_modules['weft_core']], suite: 'client', timeout: limit, protocol: 'tap',
      priority: 10)
  endforeach
  test('torture_yjs', web_node, args: files('yjs.mjs'), depends: [weft_binary, core_modules['weft_core']],
    env: {'WEFT_BINARY': weft_binary.full_path(), 'WEFT_CORE': core_modules['weft_core'].full_path(),
      'WEFT_ROUNDS': '50'},
    suite: 'torture', timeout: 3600, protocol: 'tap')
endif
