# Chooses suites by the files that have changed, with the table in .ci/folders.

# changed_files BASE: committed, staged, unstaged and untracked changes, each ended by a zero byte. A moved file counts in both places.
changed_files() {
  git diff -z --name-only --no-renames "$1" --
  git ls-files -z --others --exclude-standard
}

# suites_of FILE: the suites that the table gives a file, or `all` if it has no row for it.
suites_of() {
  local pattern row found='' is_listed=false
  while read -r pattern row; do
    # shellcheck disable=SC2053
    if [[ -z $pattern || $pattern == '#'* ]] || [[ $1 != $pattern && $1 != $pattern/* ]]; then continue; fi
    is_listed=true
    if [[ $row == only* ]]; then found=${row#only}; else found+=" $row"; fi
  done <.ci/folders
  if $is_listed; then echo "$found"; else echo all; fi
}

# suites_of_scenario FILE: for a file of test/e2e, the planned suites that run its scenario, or `all` for code that scenarios share.
suites_of_scenario() {
  local scenario=${1#test/e2e/} index found=
  scenario=${scenario%%[./]*}
  for index in "${!names[@]}"; do
    if [[ "${commands[index]} " == *"$e2e $scenario "* ]]; then found+=" ${names[index]%%:*}"; fi
  done
  if [[ -n $found || -e test/e2e/$scenario.ts ]]; then echo "$found"; else echo all; fi
}

# changed_suites REF: the suites for what has changed since this branch left REF. All suites must have been planned.
changed_suites() {
  local base file
  git rev-parse --verify --quiet "$1^{commit}" >/dev/null 2>&1 || refuse "\"$1\" is no commit or branch of this clone."
  base=$(git merge-base "$1" HEAD) || refuse "HEAD and \"$1\" have no common commit. In a shallow clone, run \"git fetch --unshallow\"."
  changed_files "$base" | while IFS= read -r -d '' file; do
    if [[ $file == test/e2e/* && $file != *.md ]]; then suites_of_scenario "$file"; else suites_of "$file"; fi
  done
}
