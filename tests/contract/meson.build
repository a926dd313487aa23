# SPDX-License-Identifier: MIT
# One suite per port, run on its real and on its simulated implementation.
store_fixture_sources = files('store_fixture.c', '../sim/sim_store.c')

test_store = executable('test_store', 'test_store.c', store_fixture_sources,
  include_directories: root_inc,
  dependencies: [io_dep, criterion])
test('store', test_store,
  suite: 'contract', timeout: 300, protocol: 'tap',
  args: ['--tap=/dev/stdout', '--quiet'])

test_store_lmdb = executable('test_store_lmdb', 'test_store_lmdb.c', 'test_store_damage.c',
  'test_store_compact.c', 'test_store_processes.c', 'lmdb_fixture.c', store_fixture_sources,
  include_directories: root_inc,
  dependencies: [io_dep, criterion])
test('store_lmdb', test_store_lmdb,
  suite: 'contract', timeout: 300, protocol: 'tap',
  args: ['--tap=/dev/stdout', '--quiet'],
  env: {'WEFT_GOLDEN': meson.project_source_root() / 'tests/golden'})
