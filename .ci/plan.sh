# Turns the suites of suites.sh into a list of steps, for .ci/full and .ci/search.
source .ci/suites.sh

# The planned steps. The kind of a step is `alone`, `beside`, or the usual minutes of a repetition. Its name begins with that of its suite.
kinds=()
names=()
commands=()

plan_step() {
  kinds+=("$1")
  names+=("$suite: $2")
  commands+=("$3")
}
alone() { plan_step alone "$@"; }
beside() { plan_step beside "$@"; }
repeat() { plan_step "$@"; }

is_defined() { declare -F "$1" >/dev/null; }

# plan PREFIX SUITE...: plans the steps of the function PREFIX_SUITE of each suite that has one.
plan() {
  local suite
  for suite in "${@:2}"; do
    if is_defined "$1_$suite"; then "$1_$suite"; fi
  done
}

# suite_names: all suites, in their order.
suite_names() { awk 'NF > 0 { print $1 }' <<<"$suites"; }

is_suite() { suite_names | grep -qxF -- "$1"; }

# has_word WORD LIST
has_word() { [[ " ${2//$'\n'/ } " == *" $1 "* ]]; }

packages_of() {
  if is_defined "needs_$1"; then "needs_$1"; fi
}

# install_tools SUITE: installs the programs of a suite that are no Debian packages.
install_tools() {
  if is_defined "tools_$1"; then step "$1: install its tools" "tools_$1"; fi
  find_releases
}

# Names the code under test: the commit, and a hash of what differs from it. It prints nothing outside a clone.
checkout() {
  local commit
  commit=$(git rev-parse --verify --quiet HEAD 2>/dev/null) || return 0
  if [[ -z $(git --no-optional-locks status --porcelain --untracked-files=all) ]]; then
    echo "$commit"
  else
    echo "$commit+$(uncommitted_changes | git hash-object --stdin)"
  fi
}

uncommitted_changes() {
  local file
  git --no-optional-locks diff --no-ext-diff --no-textconv --binary HEAD
  git ls-files -z --others --exclude-standard | while IFS= read -r -d '' file; do
    echo "$file"
    if [[ -f $file ]]; then git hash-object -- "$file"; fi
  done
}
