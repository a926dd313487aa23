# SPDX-License-Identifier: MIT
criterion = declare_dependency(dependencies: criterion,
  link_whole: static_library('test_certificates', 'certificates.c'),
  link_args: '-Wl,--export-dynamic-symbol=mbedtls_x509_crt_parse_file')

# Shared by the suites: documents, oracles, properties. Only what a test uses is linked into it.
test_support_sources = files('allocator.c', 'deltas.c', 'documents.c', 'guard.c', 'oracle.c', 'past.c',
  'property.c', 'rich.c', 'texts.c')
test_support_lib = static_library('test_support', test_support_sources,
  include_directories: root_inc,
  dependencies: [rich_dep, criterion],
  override_options: hot)
test_support_dep = declare_dependency(
  link_with: test_support_lib,
  include_directories: root_inc,
  dependencies: [rich_dep, criterion])

# A second build of libweft, with leaves of 8 slots, nodes of 6 and text pages of 256 elements, so that small documents
# have deep trees and split runs. It is optimised less than the first, because it takes longer to compile than to run.
test_small_lib = static_library('test_small',
  base_sources, crdt_sources, codec_sources, doc_sources, rich_sources, test_support_sources,
  include_directories: root_inc,
  c_args: '-DWEFT_SMALL_NODES',
  dependencies: [sodium, xxhash, msgpack, criterion],
  override_options: ['optimization=' + (get_option('b_sanitize') == 'none' ? '1' : 'g')])
test_small_dep = declare_dependency(
  link_with: test_small_lib,
  include_directories: root_inc,
  compile_args: '-DWEFT_SMALL_NODES',
  dependencies: [sodium, xxhash, msgpack, criterion])

# libweft with a few of its private functions, for the tests in Python.
test_libweft = shared_library('weft_test', 'exports.c',
  include_directories: root_inc,
  link_whole: libweft_parts,
  dependencies: sodium,
  link_args: shared)
