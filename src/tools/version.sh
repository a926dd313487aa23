#!/bin/sh
# SPDX-License-Identifier: MIT
# Prints the version of a build: 0.9.0 if the commit has the tag v0.9.0, otherwise 0.9.0~dev.1290+g1234567, with the
# number of commits so far, so that package managers know which build is newer.    version.sh 0.9.0
cd "$(dirname "$0")/../.." || exit
# An unpacked tarball may lie inside another repository.
[ -e .git ] && commit=$(git rev-parse --short=7 HEAD 2>/dev/null) || { echo "$1"; exit; }
changed=$(git status --porcelain --untracked-files=no | head -c 1)
if [ -z "$changed" ] && git tag --points-at HEAD | grep -qx "v$1"; then echo "$1"; exit; fi
echo "$1~dev.$(git rev-list --count HEAD)+g$commit${changed:+.changed}"
