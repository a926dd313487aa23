# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# ./dev bench: builds a benchmark, installs what it needs, and runs it.
# ./dev sources this file, so it runs at the top of the checkout and uses the functions defined there.

# Compares weft with other libraries, installed from npm at the versions in the lock file.
bench_compare() {
  need "${packages_build[@]}" "${packages_web[@]}"
  build
  enabled wasm || meson configure build -Dwasm=enabled >build/setup.log
  ninja_in build weft src/web/core/weft_core_full.wasm
  modules bench/compare --omit=dev
  modules src/web # ProseMirror
  exec node bench/compare/compare.mjs "$@"
}

# Measures a node; with --compare, also Socket.IO, y-websocket and Hocuspocus.
bench_serve() {
  build
  if [ "${1:-}" = --compare ]; then
    need nodejs ca-certificates redis-server
    modules bench/serve/peers
    shift
    [ $# != 0 ] || set -- --plot docs/serve.svg # plot a full run
    set -- --peers bench/serve/peers "$@"
  fi
  exec build/weft bench serve "$@"
}

# The editor page in Chromium.
bench_web() {
  need "${packages_build[@]}" "${packages_web[@]}" chromium
  build
  modules src/web # the browser driver is a dev dependency
  ninja_in build src/web/core/weft_core.wasm
  export WEFT_CHROMIUM=${WEFT_CHROMIUM:-chromium} # what people use, not the headless shell
  WEFT_BINARY=$PWD/build/weft WEFT_CORE=$PWD/build/src/web/core/weft_core.wasm exec node bench/web/web.mjs "$@"
}

bench_search() {
  need "${packages_build[@]}" "${packages_web[@]}"
  build
  modules src/web
  ninja_in build src/web/core/weft_core.wasm
  WEFT_BINARY=$PWD/build/weft WEFT_CORE=$PWD/build/src/web/core/weft_core.wasm exec node bench/web/search.mjs "$@"
}

bench() {
  case ${1:-} in
  compare | search | serve | web) "bench_$1" "${@:2}" ;;
  esac
  build
  exec build/weft bench "$@"
}
