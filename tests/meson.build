# SPDX-License-Identifier: MIT
# One folder per kind of suite; each registers its tests with meson under the suite of its name. The tests that take
# longest because they wait have a `priority`, so that they start first.

# For tests that take longer to compile than to run. The libraries that they test stay optimised.
quick_build = {'override_options': ['optimization=0']}

subdir('support')
subdir('unit')
subdir('property')
subdir('contract')
subdir('sim')
subdir('golden')
subdir('wasm')
subdir('integration')
subdir('client')
subdir('browser')
subdir('fuzz')
subdir('package')
subdir('budget')
subdir('tidy')
