# The suites of .ci/full and .ci/search. A suite has up to four functions:
#
#   suite_NAME    each kind of check once, for .ci/full. A step that keeps both cores busy runs `alone`; the others run `beside` each other at the end
#   search_NAME   the repetitions, for .ci/search, each with its usual minutes
#   needs_NAME    prints its Debian packages
#   tools_NAME    installs its other programs

versions=(26.0 26)
e2e="$run e2e --"
sim="$run sim --"

# Name, usual minutes in .ci/full on two cores, and what it checks.
suites='
tests        1  the transcripts of the consensus core
long        22  the long tests
sim          5  simulations of Raft, equal on all versions of Node
mutants      4  bugs that are added on purpose must be found by the simulator
bft          6  the tests of the store on BFT, simulations, and a real member that lies
liars        5  services on BFT with a member that lies
receipts     4  clients that trust no member against a real one that lies, several operators, the ledger
programs     6  mistakes in methods, and endless calls, on real servers
wasm         3  the suite of WebAssembly, random modules, other hosts, deployed programs
releases    22  data of all releases; programs, a rolling upgrade and mixed simulations of the newest
package      9  installing the package, a day with its manual, the files for deployment
toolchains   8  package managers, bundlers, Jest, Bun and Deno
frameworks  10  the recipes for Express, Fastify, NestJS and Next.js on three replicas, and a move from Redis
apps         6  projects of real frameworks and package managers, under a runner and behind the gateway
cluster      7  failover, membership, watches, locks, bad input, durability
replicas    12  identical replicas form and heal their cluster, embedded and as servers
shop         8  the example shop through a deploy and a killed leader, and beside a careless application
thirdparty   5  Parse Server and Better Auth from npm, in place of Redis, through a deploy and a killed leader
partitions  10  partitions of a real network under Raft, BFT and replicas, and a Socket.IO chat, in network namespaces
damage       9  damage to every file of a node
recovery     7  lost majorities, new addresses, backups, deleted keys, scrubbing, a new authority
exhaustion   4  small disks and heaps are filled with every kind of data
etcd         5  real clients of etcd, and the same requests and failures on etcd itself
redis        2  the page "Moving from Redis" beside a real Redis and BullMQ
bullmq       9  BullMQ: random calls beside a real Redis, 100,000 jobs through failures, a full cluster, NestJS and bull-board
kubernetes   6  moving from etcd and back, and a control plane of Kubernetes
helm         5  the chart on a real API server and as processes, and the queries of the Grafana dashboard
trust        9  encryption, invites, certificates and logins
documents   10  laws of merging, documents, meshes, Yjs and the client in browsers
editors      2  Tiptap through crashes, a board with a long history, large documents
draws        3  draws through crashes and with a dealer that cheats
services     5  calls, queues, streams, broadcasts, settings, records and traces
plugs        6  services on Consul, etcd, Kubernetes, NATS and PostgreSQL, and their manifests
runner       6  runners and the gateway
dashboard    2  the dashboard in a browser
soak         0  an hour of steady use of an encrypted cluster and of the shop, with restarts and backups
'

needs_tests() { echo chromium git openssl procps util-linux bsdutils; }
suite_tests() {
  beside "transcripts of our own" "$run transcripts -- test/golden"
  beside "transcripts of etcd's Raft" "with_test_data $run transcripts -- '${NITROSTATE_TEST_DATA:-}/etcd-raft'"
}
search_tests() {
  local version
  for version in "${versions[@]}"; do
    repeat 5 "npm test with fresh seeds on Node $version" "NITROSTATE_TEST_SEED=fresh unit_tests on_node $version npm test --"
    repeat 8 "slow tests with fresh seeds on Node $version" "NITROSTATE_TEST_SEED=fresh unit_tests on_node $version $run test:slow --"
  done
}

needs_long() { echo clang lld rustc libstd-rust-dev-wasm32; }
suite_long() {
  alone "long tests" "unit_tests on_node 26 $run test:long --"
}
search_long() {
  local version
  for version in "${versions[@]}"; do
    repeat 22 "long tests with fresh seeds on Node $version" "NITROSTATE_TEST_SEED=fresh unit_tests on_node $version $run test:long --"
  done
}

suite_sim() {
  alone "a fixed set of simulations" "on_node 26 $sim --from 0 --runs 40 --jobs 2"
  alone "members whose programs differ, on Raft and BFT" "on_node 26 $run sim:divergence"
  alone "replicas that form and heal their own cluster" "on_node 26 $run sim:replicas -- --from 0 --runs 40 --jobs 2"
  alone "equal simulations on all versions of Node" equal_simulations
  alone "simulations of queues" "on_node 26 $sim --climate queues --from 0 --runs 10 --jobs 2"
  alone "simulations of channels" "on_node 26 $run sim:channels -- --runs 40"
}
search_sim() {
  repeat 12 "fresh seeds, enough to judge the coverage table" "on_node 26 $sim --runs 300 --jobs 2"
  repeat 8 "fresh seeds of replicas" "on_node 26 $run sim:replicas -- --from $(fresh_seed) --runs 300 --jobs 2"
  repeat 3 "fresh seeds of queues" "on_node 26 $sim --climate queues --runs 100 --jobs 2"
  repeat 6 "fresh seeds of channels" "on_node 26 $run sim:channels -- --seed $(fresh_seed) --runs 200"
}

# A mutant of each area that is caught early. Changes to the product shift the seed that catches it, so the number of seeds keeps its default.
mutants=vote-before-fsync,flag-on-before-all-offer-it,proof-without-exporter,retries-maybe,quorum-one-too-small,fold-loses-a-word
mutants+=,moves-before-the-handler,releases-jobs-early,orphans-never-reclaimed,close-keeps-idle-job,plans-without-guard,part-before-commit
mutants+=,loops-free,replay-not-compared,never-refutes,idle-log-not-compared,stalled-leader-stays,shortage-ignored,founds-despite-silence
mutants+=,key-proof-not-verified,fold-only-compared,scrub-believes-long-values,receipt-root-not-compared,cut-off-worker-goes-on,save-ignores-the-logout
suite_mutants() {
  alone "a mutant of each area is caught" "on_node 26 $run sim:mutants -- --only $mutants"
}
search_mutants() {
  local part parts=10
  for ((part = 1; part <= parts; part++)); do
    repeat 8 "part $part of $parts of all mutants" "on_node 26 $run sim:mutants -- --part $part/$parts"
  done
}

suite_bft() {
  alone "the same tests on BFT" "on_node 26 $run test:bft -- --reporter=dot"
  alone "simulations of queues on BFT" "on_node 26 $sim --climate queues --consensus bft --from 0 --runs 6 --jobs 2"
  alone "simulations of BFT" "on_node 26 $sim --consensus bft --from 0 --runs 12 --jobs 2"
  beside "a member that lies" "$e2e liar --seconds 10 --requests 2000"
}
search_bft() {
  repeat 6 "fresh seeds" "on_node 26 $sim --consensus bft --runs 100 --jobs 2"
  repeat 3 "a member that lies, for longer" "$e2e liar"
}

needs_liars() { echo "$(needs_trust) $(needs_wasm) $(needs_services) $(needs_runner)"; }
suite_liars() {
  alone "service on BFT" "on_all_nodes on_node 26 $e2e service --consensus bft"
}
search_liars() {
  local scenario
  for scenario in "trust --short" "run --short" documents "streams --short" "jobs --short" draws "modules --short" yjs; do
    repeat 5 "$scenario on BFT" "on_all_nodes on_node 26 $e2e $scenario --consensus bft"
  done
}

needs_receipts() { echo chromium; }
suite_receipts() {
  beside "forgeries, operators, keys, and receipts offline" "on_node 26 $e2e receipts forgery operators keys offline"
  beside "simulations of clients that verify" "on_node 26 $sim --receipts --from 0 --runs 8"
  beside "the example ledger" "on_node 26 $e2e ledger"
}
search_receipts() {
  repeat 4 "10,000 requests that start at a member that lies" "on_node 26 $e2e receipts requests"
  repeat 3 "fresh seeds of clients that verify" "on_node 26 $sim --receipts --runs 48 --jobs 2"
}

suite_programs() {
  beside "mistakes in methods" "on_node 26 $e2e programs"
  beside "endless calls" "$e2e endless"
  beside "a backlog at the quota" "$e2e backlog"
}

needs_wasm() { echo clang lld chromium; }
suite_wasm() {
  beside "the suite of WebAssembly" "with_test_data $run wasm -- spec"
  beside "random modules on all versions of Node" "on_all_nodes random_modules"
  beside "the machine on other hosts" "on_all_nodes $run hosts"
  beside "deployed programs" "on_all_nodes $e2e modules --short"
}

# These steps run alone. Beside other scenarios, a restart can outlast the deadline of etcdctl, and release 0.2.0 can miss its deadline for the key of draws.
# Of the releases before the newest, only the stored data is checked.
needs_releases() { echo etcd-client chromium clang lld git iproute2 postgresql procps util-linux; }
tools_releases() { has_releases "${NITROSTATE_RELEASES:-}" "${releases[@]}" || build_releases "${releases[@]}"; }
suite_releases() {
  local version
  for version in $(older_versions); do
    alone "keys, backups, logs and stopped members of $version" "with_release $version $run compat -- --short tails quorum among-old-members --release $version"
  done
  alone "programs and data of the newest release" "with_release newest $run compat -- --release newest"
  alone "a rolling upgrade from the newest release" "with_release newest $e2e upgrade --short"
  alone "the same while its flags are still off" "with_release newest $e2e upgrade --short --flags-off"
  alone "the adoption of BullMQ after an update" "with_release newest $e2e adoption"
  alone "a Socket.IO chat through a deploy, kills and freezes" "with_release newest on_node 26 $e2e chat failures"
  alone "simulations with members of the newest release" "with_release newest on_node 26 $sim --older --from 0 --runs 20 --jobs 2"
  alone "the same with queues" "with_release newest on_node 26 $sim --older --climate queues --from 0 --runs 6 --jobs 2"
}
search_releases() {
  local version
  for version in $(older_versions); do
    repeat 5 "all data of $version" "with_release $version $run compat -- --release $version"
  done
  repeat 8 "fresh seeds with members of the newest release" "with_release newest on_node 26 $sim --older --runs 30 --jobs 2"
  repeat 3 "fresh seeds of queues with members of the newest release" "with_release newest on_node 26 $sim --older --climate queues --runs 30 --jobs 2"
}

needs_package() { echo chromium etcd-client curl openssl git systemd strace python3 clang lld; }
tools_package() { install_deployment_tools; }
suite_package() {
  beside "the types of the package" "on_node 26 $run pack:check"
  beside "the package where people install it" "on_all_nodes $e2e install"
  beside "a day with the package and its manual" "on_node 26 $e2e day"
  beside "files for systemd, Docker, Compose, Kubernetes and Prometheus" "with_deployment_tools $e2e deploy"
  beside "the workflows for GitHub" lint_workflows
}

needs_toolchains() { echo util-linux; }
suite_toolchains() {
  beside "the recipes for tools" "on_node 26 $e2e toolchains"
}

needs_frameworks() { echo util-linux redis-server; }
suite_frameworks() {
  beside "the recipes for frameworks" "on_node 26 $e2e frameworks"
}

needs_apps() { echo chromium; }
suite_apps() {
  beside "real projects under a runner" "on_node 26 $e2e apps"
}

needs_cluster() { echo strace util-linux; }
suite_cluster() {
  alone "many puts, and all servers die" "$e2e volume --total 200000"
  alone "many puts with a time to live" "$e2e expiry --short"
  alone "reads under leases" "$e2e read-leases --short"
  beside "failover" "$e2e failover --seconds 30 --kills 8"
  beside "membership" "$e2e membership"
  beside "transactions, leases and sessions" "$e2e state"
  beside "watches" "$e2e watch --short"
  beside "locks" "$e2e locks --short"
  beside "bad input" "$e2e input"
  beside "durability under strace" "$e2e durability --puts 30"
}
search_cluster() {
  repeat 5 "reads under leases" "$e2e read-leases"
  repeat 4 "a million puts" "$e2e volume"
  repeat 4 "a million puts with a time to live" "$e2e expiry"
}

suite_replicas() {
  alone "identical replicas" "on_node 26 $e2e replicas --short"
}
search_replicas() {
  repeat 29 "twenty foundings and ten rollouts" "on_node 26 $e2e replicas"
}

needs_shop() { echo chromium; }
tools_shop() { install_rclone; }
suite_shop() {
  alone "the example shop" "on_node 26 with_prometheus $e2e shop --short browser load report signups cache careless monitoring"
  alone "the shop loses all its disks" "PATH='$scratch/rclone/bin:$PATH' on_node 26 $e2e shop restore"
  beside "logins with a redirect, on Express and Fastify" "on_node 26 $e2e sessions"
}
search_shop() {
  repeat 8 "2,000 users, and twenty deploys" "on_node 26 $e2e shop load report"
  repeat 4 "300,000 jobs of a careless application" "on_node 26 $e2e shop careless"
}

needs_thirdparty() { echo postgresql; }
suite_thirdparty() {
  beside "Parse Server" "on_node 26 $e2e thirdparty parse"
  beside "Better Auth" "on_node 26 $e2e thirdparty auth"
}

needs_partitions() { echo chromium iproute2 nftables util-linux; }
suite_partitions() {
  beside "partitions of a real network" "$e2e partitions"
  beside "deploys during a partition, and a vanished archive" "on_node 26 $e2e founding"
  beside "a Socket.IO chat through a deploy and a killed leader" "on_node 26 $e2e chat talk"
}

suite_damage() {
  beside "damage to every file" "on_node 26 $e2e damage"
}

needs_recovery() { echo age etcd-client; }
tools_recovery() { install_rclone; }
suite_recovery() {
  beside "continuous backup to S3" "PATH='$scratch/rclone/bin:$PATH' on_node 26 $e2e recover --short archive interruptions"
  beside "the other ways back" "on_node 26 $e2e recover --short identities addresses clients mistake scrubbing rotation procedures"
}
search_recovery() {
  repeat 6 "continuous backup to S3, with more rounds" "PATH='$scratch/rclone/bin:$PATH' on_node 26 $e2e recover archive interruptions"
  repeat 8 "twenty lost majorities" "on_node 26 $e2e recover survivors"
  repeat 10 "the other ways back, with more rounds" "on_node 26 $e2e recover identities addresses clients backups mistake scrubbing rotation procedures"
}

needs_exhaustion() { echo util-linux mount; }
suite_exhaustion() {
  beside "full disks and heaps" "on_node 26 $e2e exhaustion"
}

needs_etcd() { echo etcd-client etcd-server patroni postgresql python3-etcd3 curl debian-archive-keyring golang-go golang-etcd-server-dev default-jdk-headless libgoogle-gson-java; }
tools_etcd() { install_etcd; }
suite_etcd() {
  beside "clients of etcd" "$e2e etcd"
  beside "the same requests and failures on etcd 3.5" "PATH='$scratch/etcd/usr/bin:$PATH' on_node 26 $e2e differ --runs 30"
}
search_etcd() {
  repeat 2 "fresh requests to etcd 3.4" "NITROSTATE_TEST_SEED=fresh $e2e differ keys flags --runs 100"
  repeat 4 "fresh requests to etcd 3.5" "NITROSTATE_TEST_SEED=fresh PATH='$scratch/etcd/usr/bin:$PATH' on_node 26 $e2e differ keys users"
}

needs_redis() { echo redis-server; }
suite_redis() {
  beside "the rows of the page" "on_node 26 $e2e redis"
  beside "the Socket.IO chat on Redis, for comparison" "on_node 26 $e2e chat redis --short"
}

needs_bullmq() { echo redis-server chromium; }
suite_bullmq() {
  alone "100,000 jobs through failures and a deploy" "on_node 26 $e2e bullmq failures"
  beside "the guide, a full cluster, NestJS and bull-board" "on_node 26 $e2e bullmq guide quota nest"
  beside "the same random calls on Redis" "on_node 26 $e2e bullmq-redis"
}
search_bullmq() {
  repeat 8 "fresh calls beside Redis" "NITROSTATE_TEST_SEED=fresh on_node 26 $e2e bullmq-redis --runs 1000"
}

needs_kubernetes() { echo etcd-server debian-archive-keyring; }
tools_kubernetes() { install_kubernetes; }
suite_kubernetes() {
  local tools="PATH='$scratch/kubernetes/bin:$scratch/etcd/usr/bin:$PATH'"
  alone "moving from etcd and back" "$tools ETCD='/usr/bin/etcd:etcd${ETCD:+:$ETCD}' on_node 26 $e2e moving"
  alone "a control plane" "$tools on_node 26 $e2e kubernetes"
}

needs_helm() { echo debian-archive-keyring util-linux; }
tools_helm() {
  install_deployment_tools
  install_kubernetes
}
suite_helm() {
  alone "the chart" "PATH='$scratch/deployment/bin:$scratch/kubernetes/bin:$scratch/etcd/usr/bin:$PATH' on_node 26 with_prometheus $e2e helm"
}

needs_trust() { echo etcd-client python3-etcd3 chromium curl openssl; }
suite_trust() {
  beside "encryption and trust" "$e2e trust --short"
  beside "logins" "$e2e logins"
}

needs_documents() { echo chromium; }
suite_documents() {
  # Its many devices leave other scenarios so little processor time that hashing a password can time out.
  alone "documents" "$e2e documents"
  beside "the content equals that of a reference unless changes cross a rebase" "on_node 26 $run sim:content -- --runs 100"
  beside "meshes" "$e2e mesh"
  beside "Yjs" "on_node 26 $e2e yjs"
  beside "laws of merging" "$run laws -- --runs 100 --seed 1"
  beside "a rope that loses text is noticed" "$run laws:mutants -- --only 'of two full chunks'"
  beside "a React page" "$e2e react"
  beside "the client in a browser" "$e2e browser"
}
search_documents() {
  repeat 10 "the content equals that of a reference, in 1,000 runs" "on_node 26 $run sim:content -- --from $(fresh_seed)"
  repeat 8 "all mutants of rebasing" "on_node 26 $run sim:content:mutants"
  repeat 10 "fresh seeds of the laws of merging" "$run laws -- --runs 1000"
  repeat 20 "all mutants of merging" "$run laws:mutants"
}

# Beside other scenarios, members miss their timeouts without any document.
needs_editors() { echo chromium; }
suite_editors() {
  alone "real editors and large documents" "on_node 26 $e2e editors --short"
}
search_editors() {
  repeat 5 "a million moves on a board, and documents of 30 MiB" "on_node 26 $e2e editors"
}

needs_draws() { echo chromium; }
suite_draws() {
  beside "draws" "$e2e draws"
}

needs_services() { echo chromium curl etcd-client postgresql python3-grpcio python3-protobuf protobuf-compiler-grpc; }
tools_services() { install_grpcurl; }
suite_services() {
  beside "services" "$e2e service"
  beside "grpcurl and Connect's web client" "PATH='$scratch/grpcurl/bin:$PATH' $e2e grpc"
  beside "streams, broadcasts, settings and records" "$e2e streams --short"
  beside "delayed and failing jobs" "$e2e jobs --short"
  beside "a queue with killed workers and leaders" "$e2e queues --short"
  beside "traces with OpenTelemetry" "$e2e tracing"
  beside "foreign pages in a browser" "$e2e pages"
}
search_services() {
  repeat 3 "100,000 delayed and failing jobs" "$e2e jobs"
  repeat 3 "100,000 jobs of a queue" "$e2e queues --only kills"
  repeat 4 "a watch resumes after a million jobs" "$e2e queues --only history"
}

needs_plugs() { echo postgresql pgbouncer openssl debian-archive-keyring; }
tools_plugs() {
  install_consul
  install_kubernetes
}
suite_plugs() {
  local part tools="PATH='$scratch/consul/bin:$scratch/kubernetes/bin:$scratch/etcd/usr/bin:$scratch/etcd/usr/sbin:$PATH'"
  for part in built-in consul etcd kubernetes nats postgres manifests; do
    beside "$part" "$tools on_node 26 $e2e plugs $part"
  done
}

needs_runner() { echo chromium curl git openssl procps util-linux bsdutils zsh fish; }
suite_runner() {
  beside "runners and the gateway" "$e2e run --short"
}

needs_dashboard() { echo chromium curl nginx openssl; }
suite_dashboard() {
  beside "the dashboard in a browser" "$e2e dashboard --short"
}

search_soak() {
  repeat 62 "an hour of steady use" "on_node 26 $e2e soak --minutes 60"
}

# ---- Commands of the steps above

fresh_seed() { echo $((RANDOM * 32768 + RANDOM)); }

older_versions() {
  local release
  for release in "${releases[@]}"; do
    if [[ $release != "$newest_release" ]]; then echo "${release%:*}"; fi
  done
}

random_modules() {
  $run wasm -- differential --modules 100 --node "${NODES//:/,}"
}

# The same seeds must give the same runs on every version of Node, or members on different ones could diverge.
equal_simulations() {
  local version hashes=()
  for version in "${versions[@]}"; do
    hashes+=("$(on_node "$version" $sim --from 0 --runs 12 --jobs 2 | sed -n 's/^hash of all runs: //p')")
    echo "Node $version: ${hashes[-1]}"
  done
  [[ -n ${hashes[0]} && $(printf '%s\n' "${hashes[@]}" | sort -u | wc -l) == 1 ]]
}

lint_workflows() {
  local PATH="$scratch/deployment/bin:$PATH"
  if command -v actionlint >/dev/null; then actionlint .github/workflows/*.yml; else echo "left out: PATH lacks actionlint, which conda-forge has"; fi
}

# The pods are rendered by Debian's kubectl, which is old, and by the machine's own if it has one.
with_deployment_tools() {
  local tools="$scratch/tools" own
  own=$(command -v kubectl || true)
  unpack_tools "$tools" prometheus kubernetes-client
  PATH="$tools/usr/bin:$scratch/deployment/bin:$PATH" KUBECTL="$tools/usr/bin/kubectl${own:+:$own}" "$@"
}
