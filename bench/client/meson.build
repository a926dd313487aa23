# SPDX-License-Identifier: MIT
client_lib = static_library('weft_client',
  files('client.c', 'client_send.c', 'client_session.c', 'socket.c', 'url.c'),
  include_directories: root_inc,
  dependencies: [doc_dep, message_dep, io_dep, libwebsockets],
  gnu_symbol_visibility: 'hidden')
client_dep = declare_dependency(
  link_with: client_lib,
  include_directories: root_inc,
  dependencies: [doc_dep, message_dep, io_dep, libwebsockets])
