#!/usr/bin/env bash
# The installed manual comes without the source tree. This turns each link to a file that is not installed into text that
# names the file's path in the source tree.
#
#   config/packaging/unlink_missing.sh FOLDER      changes the Markdown files in and below FOLDER
set -euo pipefail

while IFS= read -r -d '' page; do
  text=$(<"$page")
  while IFS= read -r -d '' link; do
    label=${link%%](*} target=${link##*](}
    label=${label#[} target=${target%)}
    path=${target%%#*}
    [[ -n $path && $path != *://* && ! -e ${page%/*}/$path ]] || continue
    [[ $path == */* || $path != *.md ]] || path=docs/$path
    path=${path#../}
    [[ $label == "\`$path\`" ]] && plain=$label || plain="$label (\`$path\` in the source tree)"
    text=${text//"$link"/"$plain"}
  done < <(grep -zoE '\[[^][]+\]\([^() ]+\)' "$page" | sort -zu)
  printf '%s\n' "$text" >"$page"
done < <(find "${1:?usage: unlink_missing.sh FOLDER}" -name '*.md' -print0)
