# What .ci/run and .ci/full share: installing tools, running steps, and the summary. They source this file.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"
export CI=true NO_COLOR=1 NPM_CONFIG_FUND=false NPM_CONFIG_AUDIT=false NPM_CONFIG_UPDATE_NOTIFIER=false
exec </dev/null

# Other projects' test data and the packed releases are used where the variables name them, or where they lie beside the clone.
if [[ -z ${NITROSTATE_TEST_DATA:-} && -d ../shared/data ]]; then export NITROSTATE_TEST_DATA=${root%/*}/shared/data; fi
if [[ -z ${NITROSTATE_RELEASES:-} && -d ../shared/releases ]]; then export NITROSTATE_RELEASES=${root%/*}/shared/releases; fi

scratch=$(mktemp -d)
clean_up() {
  local job
  for job in $(jobs -pr); do kill -- "-$job" 2>/dev/null || true; done
  rm -rf "$scratch"
}
trap clean_up EXIT
trap 'record_unfinished; cat "$scratch/endings" "$scratch/summary"; exit 130' INT TERM HUP
touch "$scratch/summary" "$scratch/endings" "$scratch/counts"

run='npm run --silent'

# ---- Installing

as_root() {
  if [[ $(id -u) == 0 ]]; then "$@"; else sudo -n "$@"; fi
}

# install_packages PACKAGE...: installs those of Debian's packages that are missing.
install_packages() {
  local missing=() package
  for package in "$@"; do
    [[ $(dpkg-query --show --showformat '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || missing+=("$package")
  done
  if ((${#missing[@]} == 0)); then return; fi
  if ! command -v apt-get >/dev/null; then
    echo "There is no apt-get. Install the counterparts of these packages of Debian yourself: ${missing[*]}"
    return
  fi
  as_root apt-get update -q
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "${missing[@]}"
}

# install_nodes VERSION...: Node's binaries are npm packages, one for each platform. "24" means the newest 24.x.
install_nodes() {
  local platform version
  platform="$(uname -s | tr '[:upper:]' '[:lower:]')-$(uname -m | sed -e s/x86_64/x64/ -e s/aarch64/arm64/)"
  if [[ $platform == darwin-arm64 ]]; then platform=bin-$platform; fi
  for version in "$@"; do
    npm install --silent --prefix "$scratch/node-$version" "node-$platform@$version"
    echo "Node $version: $(on_node "$version" node --version)"
  done
  echo "the other steps: $(node --version)"
}

# ---- Commands for steps

# on_node VERSION COMMAND...: runs a command with that Node in front of all others.
on_node() {
  local places=("$scratch/node-$1"/node_modules/node-*/bin)
  if [[ ! -x ${places[0]}/node ]]; then
    echo "Node $1 is not installed"
    return 1
  fi
  PATH="${places[0]}:$PATH" "${@:2}"
}

# unit_tests COMMAND...: runs an npm script that starts vitest, counts its tests, and fails if one was skipped without a reason.
unit_tests() {
  local report code=0
  report=$(mktemp "$scratch/report.XXXXXX")
  "$@" --reporter=dot --reporter=json --outputFile.json="$report" || code=$?
  if [[ ! -s $report ]]; then
    echo "The tests have ended without a report."
    return 1
  fi
  npx --no-install tsx test/reports/main.ts "$report" "$scratch/counts" || code=1
  return "$code"
}

with_releases() {
  if [[ -n ${NITROSTATE_RELEASES:-} ]]; then "$@"; else echo "left out: NITROSTATE_RELEASES names no folder of packed releases"; fi
}

with_test_data() {
  if [[ -n ${NITROSTATE_TEST_DATA:-} ]]; then "$@"; else echo "left out: NITROSTATE_TEST_DATA names no folder of test data"; fi
}

# ---- Steps

# While this names a suite, it is put before the names of steps, so that the summary shows which suite to run again.
suite=

# step NAME COMMAND: runs a line of bash and records how it ended. Its output is shown afterwards, since steps may run side by side.
step() {
  local name=${suite:+$suite: }$1 command=$2 output code line took user system TIMEFORMAT='%0R %0U %0S'
  output=$(mktemp "$scratch/output.XXXXXX")
  echo "$name" >"$output.running"
  echo "... $name"
  # Bash ignores -e in a command whose result is tested, so the result is taken from $? instead.
  set +e
  (time {
    (
      set -e
      eval "$command"
    ) >"$output" 2>&1
  }) 2>"$output.time"
  code=$?
  set -e
  read -r took user system < <(tail -n 1 "$output.time")
  line=$(printf '%5d s, %4d s of processor time  %s' "$took" $((user + system)) "$name")
  if ((code != 0)); then
    line="FAIL $line (exit code $code)"
    record_ending "$name" "$output"
  elif [[ $(head -c 9 "$output") == 'left out:' ]]; then
    line="skip $line ($(head -n 1 "$output"))"
  else
    line="pass $line"
  fi
  echo "$line" >>"$scratch/summary"
  rm -f "$output.running"
  printf '\n=== %s: %s\n%s\n--- %s\n' "$name" "$command" "$(tr -d '\0' <"$output")" "$line"
}

# record_ending NAME OUTPUT: keeps the first failures and the last lines of a step, which are repeated before the summary.
record_ending() {
  {
    echo "--- how \"$1\" ended:"
    { grep -a -m 3 -A 2 -E '^ ?FAIL ' "$2" || true; tail -n 25 "$2"; } | cut -c 1-400
  } >>"$scratch/endings"
}

# A step whose shell was killed or interrupted could not record its own failure.
record_unfinished() {
  local marker
  for marker in "$scratch"/*.running; do
    if [[ ! -e $marker ]]; then continue; fi
    echo "FAIL $(<"$marker") (it did not come to its end)" >>"$scratch/summary"
    record_ending "$(<"$marker")" "${marker%.running}"
    rm "$marker"
  done
}

# in_background COMMAND...: the command gets a process group of its own, which is ended when the script is interrupted.
in_background() {
  set -m
  "$@" &
  set +m
}

# Scenarios mostly wait, so two run at a time. `queue NAME COMMAND` notes a step, and `run_queue` runs those that were noted.
queued_names=()
queued_commands=()

queue() {
  queued_names+=("${suite:+$suite: }$1")
  queued_commands+=("$2")
}

run_queue() {
  local claims first job
  claims=$(mktemp -d "$scratch/claims.XXXXXX")
  in_background lane lower "$claims"
  first=$!
  in_background lane upper "$claims"
  for job in "$first" "$!"; do
    wait "$job" || echo "FAIL a lane of the queue (exit code $?)" >>"$scratch/summary"
    # Ends the processes that its steps have left behind.
    kill -- "-$job" 2>/dev/null || true
  done
  queued_names=()
  queued_commands=()
}

# A lane has half of the ports. It claims a step by making a directory, which only one lane can do.
lane() {
  local index
  export E2E_HALF=$1
  for index in "${!queued_names[@]}"; do
    if mkdir "$2/$index" 2>/dev/null; then step "${queued_names[index]}" "${queued_commands[index]}"; fi
  done
}

# Prints the summary, and ends the script. The last line counts tests and steps together.
finish() {
  local passed failed skipped tests_passed tests_failed tests_skipped
  record_unfinished
  passed=$(grep -c '^pass ' "$scratch/summary" || true)
  failed=$(grep -c '^FAIL ' "$scratch/summary" || true)
  skipped=$(grep -c '^skip ' "$scratch/summary" || true)
  read -r tests_passed tests_failed tests_skipped < <(awk '{ p += $1; f += $2; s += $3 } END { print p + 0, f + 0, s + 0 }' "$scratch/counts")
  echo
  cat "$scratch/endings" "$scratch/summary"
  echo "took $SECONDS s"
  echo "steps: $passed passed, $failed failed, $skipped left out; tests: $tests_passed passed, $tests_failed failed, $tests_skipped skipped"
  echo "$((tests_passed + passed)) passed, $((tests_failed + failed)) failed"
  exit $((tests_failed + failed > 0))
}

# Ends the script if a step has failed so far. Without the tools or the build, every later step would fail for the same reason.
finish_if_failed() {
  record_unfinished
  if grep -q '^FAIL ' "$scratch/summary"; then finish; fi
}
