# SPDX-License-Identifier: MIT
# The parts of libwebsockets that weft uses on Linux: see include/lws_config.h. Compiled without its asserts, which walk
# over all connections on each close.
project('libwebsockets', 'c', version: '4.1.6',
  default_options: ['warning_level=0', 'werror=false', 'c_std=gnu11'])

sources = []
foreach folder, names : {
  'plat/unix': ['unix-caps', 'unix-misc', 'unix-init', 'unix-pipe', 'unix-service', 'unix-sockets', 'unix-fds'],
  'core': ['alloc', 'buflist', 'context', 'lws_dll2', 'libwebsockets', 'logs'],
  'core-net': ['adopt', 'client', 'close', 'connect', 'dummy-callback', 'network', 'output', 'pollfd', 'server',
    'service', 'sorted-usec-list', 'state', 'vhost', 'wsi', 'wsi-timeout'],
  'misc': ['base64-decode', 'lws-ring', 'sha-1'],
  'misc/lwsac': ['cached-file', 'lwsac'],
  'system': ['system'],
  'roles/pipe': ['ops-pipe'],
  'roles/listen': ['ops-listen'],
  'roles/raw-skt': ['ops-raw-skt'],
  'roles/h1': ['ops-h1'],
  'roles/ws': ['client-parser-ws', 'client-ws', 'ops-ws', 'server-ws'],
  'roles/http': ['header', 'parsers'],
  'roles/http/client': ['client-handshake', 'client-http'],
  'roles/http/server': ['lws-spa', 'server'],
  'event-libs/poll': ['poll'],
}
  foreach name : names
    sources += 'lib' / folder / name + '.c'
  endforeach
endforeach

threads = dependency('threads')
libwebsockets_dep = declare_dependency(
  link_with: static_library('websockets', sources,
    c_args: ['-D_GNU_SOURCE', '-DNDEBUG'],
    include_directories: include_directories('include', 'lib', 'lib/core', 'lib/core-net', 'lib/plat/unix',
      'lib/system/async-dns', 'lib/roles', 'lib/roles/http', 'lib/roles/h1', 'lib/roles/h2', 'lib/roles/ws',
      'lib/event-libs', 'lib/event-libs/poll'),
    dependencies: [threads], pic: true),
  include_directories: include_directories('include', is_system: true),
  dependencies: [threads])
