# The first stage of the gate, which .ci/check runs alone.

# The newest release of Node 26. `engines` of package.json admits none before `oldest`.
newest=26
oldest=26.0

# The programs without which a test of `npm test` would be skipped.
test_packages='chromium git openssl procps util-linux bsdutils'

# It runs all its steps, so that one run shows all their failures. The longest come first.
first_stage() {
  queue "lint" "$run lint"
  queue "the types of the newest release" "with_release newest on_node $newest $run compat -- library --release newest"
  queue "types" "$run types"
  queue "unused code" "$run knip"
  queue "API reference" "$run docs:api -- --check"
  queue "format" "$run format:check"
  run_queue
  step "npm test" "unit_tests on_node $newest npm test --"
}
