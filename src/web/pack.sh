#!/bin/sh
# SPDX-License-Identifier: MIT
# Adds the types from declarations.mjs to the folder weft-client from bundle.mjs, and packs it reproducibly for npm:
#
#     pack.sh weft-client.tgz DECLARATIONS.tar
set -eu
folder=${1%.tgz}
rm -rf "$folder/types" "$folder"/*.d.ts "$folder"/bindings/*.d.ts
tar -C "$folder" -xf "$2"
tar --sort=name --mtime=1985-10-26 --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX \
  --transform=s,^weft-client,package, -C "$(dirname "$folder")" -czf "$1" weft-client
