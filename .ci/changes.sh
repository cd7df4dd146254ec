# Chooses suites by the files that have changed, with the table in .ci/folders.

# changed_files BASE: committed, staged, unstaged and untracked changes, each ended by a zero byte. A moved file counts in both places.
changed_files() {
  git diff -z --name-only --no-renames "$1" -- && git ls-files -z --others --exclude-standard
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

# importers_of FILE: a file of test/e2e, and the files of scenarios and compatibility checks that import it, also through others.
importers_of() {
  local files=("$1") at name file
  for ((at = 0; at < ${#files[@]}; at++)); do
    file=${files[at]}
    name=${file##*/}
    # An import names the file's folder, unless the importer lies in that folder or below it.
    for file in $(
      grep -rlsF "/$(basename "${file%/*}")/$name'" test/e2e test/compat
      grep -rlsF "./$name'" "${file%/*}"
    ); do
      has_word "$file" "${files[*]}" || files+=("$file")
    done
  done
  printf '%s\n' "${files[@]}"
}

# suites_of_scenario FILE: for a file of test/e2e, the planned suites whose scenarios use it, or `all` for the code that they all share.
suites_of_scenario() {
  local scenario=${1#test/e2e/} file index
  if [[ ! -e test/e2e/${scenario%%[./]*}.ts || $scenario == main.ts ]]; then echo all && return; fi
  importers_of "$1" | while read -r file; do
    if [[ $file == test/compat/* ]]; then echo releases && continue; fi
    scenario=${file#test/e2e/}
    for index in "${!names[@]}"; do
      if [[ "${commands[index]} " == *"$e2e ${scenario%%[./]*} "* ]]; then echo "${names[index]%%:*}"; fi
    done
  done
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
