# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# ./dev package and ./dev packagecache.
# ./dev sources this file, so it runs at the top of the checkout and uses the functions defined there.

# Fills subprojects/packagecache with the tarballs that the wraps name, and verifies their checksums.
packagecache() {
  need "${packages_build[@]}" ca-certificates
  meson subprojects download lmdb nng msgpack-c libwebsockets >&2
}

# Builds the installable packages in build/package.
package() {
  build
  has_pages || fail "the packages would have no pages; run ./dev install to fetch their dependencies"
  ninja_in build packaged
  need dpkg-dev git xz-utils ca-certificates
  # The program for other systems links statically those libraries that load parts of themselves from Debian's folders.
  packagecache
  configure build-portable --buildtype=release -Dwerror=true -Dtests=disabled -Dwasm=enabled -Dweb=enabled \
    --force-fallback-for=lmdb,nng,msgpack,libwebsockets
  ninja_in build-portable weft
  src/packages/make build/package
}
