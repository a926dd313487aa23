# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# ./dev package and ./dev packagecache.
# ./dev sources this file, so it runs at the top of the checkout and uses the functions defined there.

# Fills subprojects/packagecache with the tarballs that the wraps name, and verifies their checksums.
packagecache() {
  need "${packages_build[@]}" ca-certificates
  meson subprojects download lmdb nng msgpack-c libwebsockets >&2
}

# Unpacks Debian 12's libraries for an architecture, with today's security updates: sysroot FOLDER ARCHITECTURE.
# FOLDER/root gets their files. FOLDER/root/packages gets each package's control file and its list of files.
sysroot() {
  local apt=$PWD/$1/apt root=$PWD/$1/root deb name link
  local options=(-qq -o "Dir::State=$apt" -o "Dir::State::status=$apt/status" -o "Dir::Cache=$apt"
    -o "Dir::Etc::sourcelist=$apt/sources.list" -o Dir::Etc::sourceparts=- -o "APT::Architecture=$2"
    -o "APT::Architectures=$2" -o Acquire::Languages=none -o Debug::NoLocking=1 -o "APT::Sandbox::User=$(id -un)")
  mkdir -p "$apt"/{lists,archives}/partial
  touch "$apt/status"
  printf 'deb http://deb.debian.org/%s main\n' 'debian bookworm' 'debian-security bookworm-security' \
    >"$apt/sources.list"
  apt-get "${options[@]}" update --error-on=any
  apt-get "${options[@]}" autoclean >/dev/null
  # shellcheck disable=SC2046  # a list of words
  apt-get "${options[@]}" install -y --download-only --no-install-recommends ca-certificates \
    $(printf '%s\n' "${packages_build[@]}" | grep -- '-dev$')
  [ "$(ls "$apt/archives")" != "$(cat "$root/archives" 2>/dev/null)" ] || return 0
  say "unpacking Debian 12's libraries for $2"
  rm -rf "$root" "$1/build" # files from packages have old dates, so ninja would not notice them
  mkdir -p "$root"/{usr/lib,packages}
  ln -s usr/lib "$root/lib"
  for deb in "$apt"/archives/*.deb; do
    name=$(dpkg-deb --field "$deb" Package)
    dpkg-deb --field "$deb" >"$root/packages/$name.control"
    dpkg-deb --fsys-tarfile "$deb" | tar -xv --keep-directory-symlink -C "$root" >"$root/packages/$name.list"
  done
  find "$root" -lname '/*' | while read -r link; do ln -sfnr "$root$(readlink "$link")" "$link"; done
  ls "$apt/archives" >"$root/archives"
}

# Builds the program of the packages in build-ARCHITECTURE/build: portable_build ARCHITECTURE. Even for this machine's
# own architecture it is a cross build, so that no library of this machine gets in. Debian's cross compilers are too old
# for C23, so clang compiles, with their linker and their runtime.
portable_build() {
  local folder=build-$1 root=$PWD/build-$1/root triplet
  triplet=$(dpkg-architecture -a "$1" -q DEB_HOST_GNU_TYPE 2>/dev/null)
  command -v "$triplet-gcc" >/dev/null || need "gcc-${triplet/_/-}"
  sysroot "$folder" "$1"
  [ -e "$folder/build/build.ninja" ] || cat >"$folder/cross.ini" <<EOT
[binaries]
c = ['clang-22', '--target=$triplet', '--gcc-toolchain=/usr', '--sysroot=$root', '-B$root/usr/lib/$triplet']
ar = '$triplet-ar'
strip = '$triplet-strip'
objcopy = '$triplet-objcopy'
pkgconfig = 'pkg-config'
[properties]
sys_root = '$root'
pkg_config_libdir = '$root/usr/lib/$triplet/pkgconfig'
needs_exe_wrapper = true
[host_machine]
system = 'linux'
cpu_family = '${triplet%%-*}'
cpu = '${triplet%%-*}'
endian = 'little'
EOT
  configure "$folder/build" --cross-file "$folder/cross.ini" --buildtype=release -Dtests=disabled -Dwasm=enabled \
    -Dweb=enabled -Dc_args=-D_FORTIFY_SOURCE=2 -Dportable=true --force-fallback-for=lmdb,nng,msgpack-c
  ninja_in "$folder/build" weft
}

# Builds the installable packages in build/package: package [ARCHITECTURE...]
package() {
  local architecture
  [ $# -gt 0 ] || set -- amd64 arm64
  need_node
  build_with_package
  has_pages || fail "the packages would have no pages; run ./dev install to fetch their dependencies"
  ninja_in build packaged
  need dpkg-dev git xz-utils debian-archive-keyring
  packagecache
  for architecture; do portable_build "$architecture"; done
  src/packages/make build/package "$@"
}
