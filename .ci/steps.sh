# Runs steps and prints their summary. Every command in this folder sources this file.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
cd "$root"
export CI=true NO_COLOR=1 NPM_CONFIG_FUND=false NPM_CONFIG_AUDIT=false NPM_CONFIG_UPDATE_NOTIFIER=false
exec </dev/null

# Other projects' test data is used where the variable names it, or where it lies beside the clone.
if [[ -z ${NITROSTATE_TEST_DATA:-} && -d ../shared/data ]]; then export NITROSTATE_TEST_DATA=${root%/*}/shared/data; fi

# What outlasts a run: the records of steps, and the releases that were built here. Git ignores it.
state=$root/.ci/state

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

source .ci/tools.sh
source .ci/releases.sh

# print_help: prints the comment at the top of the script.
print_help() {
  sed -n '2,/^[^#]/s/^# \{0,1\}//p' ".ci/${0##*/}"
}

# refuse MESSAGE: ends the script because of a mistake in its arguments.
refuse() {
  echo "$1" >&2
  exit 2
}

# ---- Commands for steps

# unit_tests COMMAND...: runs an npm script that starts vitest, counts its tests, and fails if one was skipped without a reason.
unit_tests() {
  local report code=0
  report=$(mktemp "$scratch/report.XXXXXX")
  "$@" --reporter=dot --reporter=json --outputFile.json="$report" || code=$?
  if [[ ! -s $report ]]; then
    echo "The tests have ended without a report."
    return 1
  fi
  npx --no-install tsx test/reports/main.ts "$report" "$output.counts" || code=1
  return "$code"
}

with_test_data() {
  if [[ -n ${NITROSTATE_TEST_DATA:-} ]]; then "$@"; else echo "left out: NITROSTATE_TEST_DATA names no folder of test data"; fi
}

# ---- Steps

# record_step RESULT SECONDS NAME OUTPUT is called after each step. A script that resumes replaces it.
record_step() { :; }

# step NAME COMMAND: runs a line of bash and records how it ended. Its output is shown afterwards, since steps may run side by side.
step() {
  local name=$1 command=$2 output code line took user system TIMEFORMAT='%0R %0U %0S'
  output=$(mktemp "$scratch/output.XXXXXX")
  echo "$name" >"$output.running"
  touch "$output.counts"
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
  cat "$output.counts" >>"$scratch/counts"
  record_step "${line%% *}" "$took" "$name" "$output"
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
  queued_names+=("$1")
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

# Ends the script if a step has failed so far.
finish_if_failed() {
  record_unfinished
  if grep -q '^FAIL ' "$scratch/summary"; then finish; fi
}
