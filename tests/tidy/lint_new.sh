# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# ./dev lint new: lints each file that old_files.txt does not list, tests too, and checks the types of new Python
# outside tests. It needs no history. All JavaScript in src/web gets ESLint and tsc from ./dev test anyway.

# Prints the new files whose name matches one pattern, or whose first line matches another.
new_files() {
  local file
  git ls-files --cached --others --exclude-standard | grep -vxFf tests/tidy/old_files.txt | while read -r file; do
    [ -f "$file" ] || continue
    if [[ $file =~ $1 ]] || [[ $# = 2 && ${file##*/} != *.* && $(head -n 1 "$file") =~ $2 ]]; then echo "$file"; fi
  done
}

# Runs a command on the files that stdin names, if there are any: run_linter NAME COMMAND...
run_linter() {
  local files
  mapfile -t files
  [ ${#files[@]} -gt 0 ] || return 0
  say "$1: ${#files[@]} new files"
  "${@:2}" "${files[@]}" || { say "FAILED: $1"; return 1; }
}

# Debian has no ruff, and an old mypy. Unless both are on the PATH, they come from conda-forge.
need_python_linters() {
  PATH=$PATH:$PWD/build-lint/bin
  command -v ruff >/dev/null && command -v mypy >/dev/null && return 0
  command -v micromamba >/dev/null || fail "this needs ruff and mypy on your PATH, or micromamba to install them"
  say "installing ruff and mypy in build-lint"
  micromamba create -q -y -p "$PWD/build-lint" --override-channels -c conda-forge ruff=0.16 mypy=2 >&2
}

lint_new() {
  local status=0 python=('\.py$' '^#!.*python')
  need clang-tidy-22 shellcheck
  need_python_linters
  build_tests
  ninja_in build weft # generates what some files include

  run_linter clang-tidy clang_tidy < <(new_files '\.[ch]$' | grep -v ^src/web/core/) || status=1
  run_linter ESLint node src/web/node_modules/.bin/eslint -c src/web/eslint.config.js \
    < <(new_files '\.m?js$' | grep -v ^src/web/) || status=1
  run_linter shellcheck shellcheck < <(new_files '\.sh$' '^#!.*sh$') || status=1
  run_linter ruff ruff check --quiet --no-cache --config tests/tidy/ruff.toml < <(new_files "${python[@]}") || status=1
  run_linter mypy mypy --strict --scripts-are-modules --follow-imports=silent --allow-untyped-calls \
    --cache-dir=build/mypy < <(new_files "${python[@]}" | grep -v ^tests/) || status=1
  return $status
}
