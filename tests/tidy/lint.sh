#!/usr/bin/env bash
# Lints the git working tree that contains the current directory.
#
#   tests/tidy/lint.sh            every file that is not in tests/tidy/lint_baseline.txt, tracked or not
#   tests/tidy/lint.sh FILE...    these files, given relative to the top of the tree
#   tests/tidy/lint.sh --since C  like the first form, but clang-tidy leaves out the files that are as in the commit C
#
# C and C++: clang-tidy. Python: ruff. JavaScript and TypeScript: Biome. Shell: shellcheck.
# Outside folders named `tests`, Python also gets mypy --strict; TypeScript, and JavaScript below a tsconfig.json, tsc --strict.
# Biome, tsc and ruff are installed below .build/lint; the others come from `config/install_packages.sh tidy`.
#
# Exit codes: 0 no findings; 1 findings; 2 wrong usage; 77 no findings, but a linter is not available. With CI=true a
# linter that is not available is a finding.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here
readonly tools=$here/../../.build/lint
readonly baseline=tests/tidy/lint_baseline.txt
readonly ruff_version=0.16.9

# shellcheck source=tests/support/npm.sh
source "$here/../support/npm.sh"

need() {
  command -v "$1" >/dev/null || skip "$1 is not installed: run config/install_packages.sh tidy"
}

# tree_files [PATHSPEC...]: the files that git tracks or would add.
tree_files() {
  local file
  git ls-files -z --cached --others --exclude-standard --deduplicate -- "$@" | while IFS= read -r -d '' file; do
    [[ ! -f $file ]] || printf '%s\n' "$file"
  done
}

# nearest NAME PATH: the closest folder above PATH that contains NAME. Fails if there is none.
nearest() {
  local folder=$2
  until [[ $folder == . ]]; do
    folder=$(dirname -- "$folder")
    [[ -f $folder/$1 ]] && printf '%s\n' "$folder" && return
  done
  return 1
}

lint_baseline() {
  local file status=0
  for file in "$@"; do
    [[ -f $file ]] && continue
    printf '%s: %s does not exist. Change its line if it moved, or delete the line.\n' "$baseline" "$file"
    status=1
  done
  return "$status"
}

lint_shellcheck() {
  need shellcheck
  shellcheck -x "$@"
}

lint_clang_tidy() {
  need clang-tidy-22
  printf '%s\n' "$@" | "$here/judge.sh"
}

lint_clang_format() {
  need clang-format
  clang-format --dry-run --Werror --style="file:$here/../../.clang-format" "$@"
}

# Debian 12 has no ruff. The pinned version comes from conda-forge if micromamba is there; otherwise any ruff on PATH does.
lint_ruff() {
  local prefix=$tools/ruff-$ruff_version
  if [[ ! -x $prefix/bin/ruff ]] && command -v micromamba >/dev/null; then
    micromamba create --yes --quiet --no-deps --prefix "$prefix" --override-channels --channel conda-forge \
      "ruff=$ruff_version" >&2 || rm -rf -- "$prefix"
  fi
  PATH=$prefix/bin:$PATH
  command -v ruff >/dev/null || skip "ruff is not installed: install micromamba, or run: pipx install ruff==$ruff_version"
  ruff check --quiet --no-cache --output-format concise --config "$here/ruff.toml" "$@"
}

# One run per project (a folder with pyproject.toml) and per other folder. Every project is importable from every file.
lint_mypy() {
  local file folder status=0 members
  local -A groups
  need mypy
  export MYPYPATH=
  while IFS= read -r file; do
    folder=$PWD/$(dirname -- "$file")
    [[ ! -d $folder/src ]] || folder+=/src
    MYPYPATH+=${MYPYPATH:+:}$folder
  done < <(tree_files ':(glob)**/pyproject.toml')
  for file in "$@"; do
    folder=$(nearest pyproject.toml "$file") || folder=$(dirname -- "$file")
    groups[$folder]+=$file$'\n'
  done
  for folder in "${!groups[@]}"; do
    mapfile -t members <<<"${groups[$folder]%$'\n'}"
    mypy --strict --config-file= --follow-imports=silent --scripts-are-modules --no-error-summary \
      --cache-dir="$PWD/.build/lint/mypy" "${members[@]}" || status=1
  done
  return "$status"
}

lint_biome() {
  need_node
  (install_packages "$here" "$tools/biome" >&2)
  "$tools/biome/node_modules/.bin/biome" lint --config-path="$here/biome.json" --error-on-warnings \
    --diagnostic-level=warn --max-diagnostics=none "$@"
}

# type_check_project FOLDER FILE...: runs the package's own locked tsc on FOLDER/tsconfig.json, which must include the
# files. It works on a copy of the package, so that node_modules stays out of the tree.
type_check_project() {
  local project=$1 package copy=$PWD/.build/lint/tsc library output file status=0
  shift
  package=$(nearest package-lock.json "$project/tsconfig.json") || {
    printf '%s: there is no package-lock.json that provides typescript\n' "$project"
    return 1
  }
  (install_packages "$PWD/$package" "$copy/$package" >&2) || return
  find "$copy/$package" -mindepth 1 -maxdepth 1 ! -name node_modules ! -name installed -exec rm -rf -- {} +
  tree_files "$package" | xargs -d '\n' cp --parents -t "$copy"
  if [[ $package == examples/* ]]; then # they import the library by its name
    library=$copy/$package/node_modules/@overwatch/client
    rm -rf -- "$library"
    mkdir -p -- "$library"
    cp -r -- http/clients/typescript/{src,package.json,tsconfig.json} "$library"
    "$copy/$package/node_modules/.bin/tsc" --project "$library" --noCheck --emitDeclarationOnly || return
  fi
  output=$(cd "$copy" && "$package/node_modules/.bin/tsc" --project "$project" --strict --noEmit --listFiles) || status=1
  grep -v '^/' <<<"$output" || true # all but the list of files
  for file in "$@"; do
    if [[ $file == *.js && $(head -n 1 -- "$file") != '// @ts-check' ]]; then
      printf '%s: is not type-checked: its first line must be // @ts-check\n' "$file"
      status=1
    fi
    [[ $output$'\n' == *"/.build/lint/tsc/$file"$'\n'* ]] && continue
    printf '%s: is not type-checked: include it in %s/tsconfig.json\n' "$file" "$project"
    status=1
  done
  return "$status"
}

lint_tsc() {
  local file folder status=0 members
  local -A groups=()
  need_node
  for file in "$@"; do
    if folder=$(nearest tsconfig.json "$file"); then
      groups[$folder]+=$file$'\n'
    else
      printf '%s: is not type-checked: no folder above it has a tsconfig.json\n' "$file"
      status=1
    fi
  done
  for folder in "${!groups[@]}"; do
    mapfile -t members <<<"${groups[$folder]%$'\n'}"
    type_check_project "$folder" "${members[@]}" || status=$((status == 1 ? 1 : $?))
  done
  return "$status"
}

# linters_of FILE: sets `linters`. A file without an extension is recognized by its #! line.
linters_of() {
  local kind=${1##*.} first=
  if [[ ${1##*/} != *.* ]]; then
    IFS= read -r -n 200 first <"$1" || true
    case $first in
      '#!'*python*) kind=py ;;
      '#!'*[/\ ]sh | '#!'*[/\ ]sh\ * | '#!'*bash*) kind="sh" ;;
    esac
  fi
  case $kind in
    cpp | hpp | cc) linters=(clang_tidy) ;;
    c | h) linters=(clang_tidy clang_format) ;;
    py | pyi) linters=(ruff mypy) ;;
    js)
      linters=(biome)
      ! nearest tsconfig.json "$1" >/dev/null || linters+=(tsc)
      ;;
    mjs | cjs | jsx) linters=(biome) ;;
    ts | mts | cts | tsx) linters=(biome tsc) ;;
    sh | bash) linters=(shellcheck) ;;
    *) linters=() ;;
  esac
}

# unchanged_files COMMIT: the files that clang-tidy checked in that commit and that have not changed. None if the clone
# lacks the commit, or if the checks have changed.
unchanged_files() {
  git cat-file -e "$1^{commit}" 2>/dev/null && git diff --quiet "$1" -- .clang-tidy tests/tidy/judge.sh || return 0
  git ls-tree -r --name-only "$1" |
    grep -vxF -f <(git diff --name-only --no-renames "$1" && git show "$1:$baseline") || true
}

main() {
  local since='' file files linter linters list status failed=() missing=()
  local -A work=() exempt=() unchanged=()
  if [[ ${1:-}:$# == --since:2 ]]; then
    since=$2
    shift 2
  fi
  files=("${@#./}")
  if [[ ${1:-} == -* ]]; then
    sed -n '2,13s/^# \{0,1\}//p' "$here/lint.sh"
    [[ $1 == -h || $1 == --help ]] || return 2
    return 0
  fi
  list=$(git rev-parse --show-toplevel)
  cd -- "$list"
  if (($# == 0)); then
    while IFS= read -r file; do
      [[ -n $file && $file != '#'* ]] || continue
      exempt[$file]=1
      work[baseline]+=$file$'\n'
    done <"$baseline"
    list=$(tree_files)
    mapfile -t files <<<"$list"
  fi
  if [[ -n $since ]]; then
    while IFS= read -r file; do unchanged[$file]=1; done < <(unchanged_files "$since")
  fi
  for file in "${files[@]}"; do
    [[ -f $file && $file != /* ]] || {
      printf 'lint: %s is not a file relative to %s\n' "$file" "$PWD" >&2
      return 2
    }
    [[ -z ${exempt[$file]:-} ]] || continue
    linters_of "$file"
    for linter in "${linters[@]}"; do
      [[ $linter != clang_tidy || -z ${unchanged[$file]:-} ]] || continue
      [[ /$file == */tests/* && $linter =~ ^(mypy|tsc)$ ]] || work[$linter]+=$file$'\n'
    done
  done

  for linter in baseline shellcheck ruff mypy biome tsc clang_format clang_tidy; do
    [[ -n ${work[$linter]:-} ]] || continue
    mapfile -t files <<<"${work[$linter]%$'\n'}"
    printf 'lint: %s, %d file(s)\n' "${linter/_/-}" "${#files[@]}"
    # Not `lint || status=$?`, which would disable `set -e` inside the function.
    set +e
    (
      set -e
      "lint_$linter" "${files[@]}"
    )
    status=$?
    set -e
    case $status in
      0) ;;
      77) missing+=("${linter/_/-}") ;;
      *) failed+=("${linter/_/-}") ;;
    esac
  done

  ((${#missing[@]} == 0)) || printf 'lint: NOT RUN: %s\n' "${missing[*]}"
  [[ ${CI:-} != true ]] || failed+=("${missing[@]}")
  if ((${#failed[@]} > 0)); then
    printf 'lint: FAILED: %s\n' "${failed[*]}"
    return 1
  fi
  ((${#missing[@]} == 0)) || return 77
}

main "$@"
