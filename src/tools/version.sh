#!/bin/sh
# SPDX-License-Identifier: MIT
# Prints the version of a build: 1.0.0 for the commit "release: 1.0.0", otherwise 1.0.0~dev.1290+g1234567, with the
# number of commits so far, so that package managers know which build is newer.    version.sh 1.0.0
cd "$(dirname "$0")/../.." || exit
# An unpacked tarball may lie inside another repository.
[ -e .git ] && commit=$(git rev-parse --short=7 HEAD 2>/dev/null) || { echo "$1"; exit; }
changed=$(git status --porcelain --untracked-files=no | head -c 1)
subject=$(git log -1 --no-show-signature --format=%s)
if [ -z "$changed" ] && [ "$subject" = "release: $1" ]; then echo "$1"; exit; fi
echo "$1~dev.$(git rev-list --count HEAD)+g$commit${changed:+.changed}"
