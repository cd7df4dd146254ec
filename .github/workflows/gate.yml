# Runs the gate, .ci/run, which installs everything else that it needs. See CONTRIBUTING.md.
name: Gate

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    # The gate installs Debian's packages. Ubuntu has Chromium only as a snap.
    container:
      image: node:26-bookworm
      # Tests wait for killed processes to disappear, so an init process must reap orphans.
      # Chromium needs more shared memory than Docker's default of 64 MB.
      options: --init --shm-size=2g
    # This only ends a run that hangs.
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The gate builds the newest release from its commit.
          fetch-depth: 0
      # The checkout belongs to the runner's user, and git refuses to work in another user's folder.
      - run: chown -R root:root .
      - run: .ci/run
