/**
 * The performance budgets for which benchmarks and scenarios record figures. The budgets relative to the last release
 * are requirements, and all others are targets. The targets relative to etcd, other RPC libraries and Yjs are in
 * `etcd/goals.ts`, `service/goals.ts` and `crdt/goals.ts`.
 */
import { atLeast, atMost, below } from '../harness/budget.ts'
import type { Budget } from '../harness/budget.ts'

export const release = 'the release'

/** Keyed by the title of the load. */
export const againstRelease = new Map(
  ['put, 1000/100', 'put, 1/1', 'range 1 key, linearizable, 1000/100'].map((title) => [
    title,
    {
      speed: { ...atLeast(1, 'x', `${title}: rate`, release), standardErrors: 2 },
      cpu: { ...atMost(1, 'x', `${title}: processor time of the servers`, release), standardErrors: 2 },
    },
  ]),
)

/** The worst of about sixty rows is an outlier by chance alone, so the noise margin is wider. */
export const valuesAgainstRelease: Budget = {
  ...atMost(1, 'x', 'the time of mergeable values that has grown most', release),
  standardErrors: 4,
}

export const embedded = {
  opening: atMost(40, 'ms', 'the first node in memory of a process opens and takes a put'),
  guests: atMost(0, 'files', 'loaded from the platform, server and command line'),
  certificates: atMost(0, 'files', 'loaded for encryption and certificates'),
  bft: atMost(0, 'files', 'loaded of BFT'),
}

export const start = atMost(3, 's', '`npm start` until three nodes are healthy')

export const yjsDelay = atMost(2, 'x', 'until another editor of Yjs has an edit', 'a put until its event')

export const encryption = {
  rate: atLeast(0.9, 'x', 'put, 1000/100: rate', 'plain'),
  median: atMost(1.2, 'x', 'put, 1/1: median', 'plain'),
  connection: atMost(100, 'KiB', 'memory of an idle connection, more', 'plain'),
}

export const bft = {
  rate: atLeast(20_000, '/s', 'put, 1000/100: rate'),
  oneDead: atLeast(0.5, 'x', 'rate of puts with one member dead', 'all four'),
  memory: atMost(100, 'MB', 'memory of a member after the loads, more', 'Raft'),
}

export const signedPuts = atLeast(0.1, 'x', 'rate of signed puts on BFT, ten in a frame', 'Raft')

export const apps = {
  firstCall: below(50, 'ms', 'a first call among 1,000 services'),
  stoppedReader: below(20, 'MB', 'what a reader that has stopped adds to the sender'),
}

/** Keyed by the number of callers. */
export const gatewayCosts = new Map(
  [100, 10].map((callers) => [
    callers,
    atMost(2, 'x', `processor time of a call, ${callers} calling`, "the app's own HTTP"),
  ]),
)

/**
 * Keyed by appends in flight/processes. Sequential appends have no budget, because we sync before each response and
 * JetStream does not.
 */
export const streams = new Map([
  ['100/1', atLeast(1, 'x', 'appends, 100 in flight: rate', 'JetStream')],
  ['100/10', atLeast(1, 'x', 'the same from ten processes', 'JetStream')],
  ['1000/1', atLeast(3, 'x', 'appends, 1,000 in flight: rate', 'JetStream')],
  ['consume', atLeast(1, 'x', 'consuming: rate', 'JetStream')],
])

export const draws = {
  first: atMost(3_000, 'ms', 'the first draw, which makes the key'),
  later: atMost(100, 'ms', 'one draw after the other'),
  rate: atLeast(100, '/s', 'draws in batches'),
  memory: atMost(80, 'MB', 'resident memory that draws add to a server'),
}

export const modules = {
  sieve: atMost(1.7, 'x', 'a metered sieve', 'the plain module'),
  counter: atMost(1.1, 'x', 'a counter in C through the machine', 'TypeScript'),
  ticks: atMost(50, 'ms', 'the latest tick while modules are deployed'),
}

/** Keyed by the number of pending changes per client. */
export const documentRates = new Map(
  [1, 10, 30].map((open) => [open, atLeast(0.6, 'x', `changes of 1,000 clients, ${open} open each: rate`, 'puts')]),
)
export const documents = {
  delay: atMost(1.5, 'x', 'until another client has a change', 'puts'),
  opening: atMost(1 / 3, 'x', 'opening after 10,000 edits', 'y-websocket'),
  memory: atMost(60, 'MB', 'memory of 100,000 documents at rest'),
  openings: atMost(60, 's', 'time of 20,000 openings of a text of 4,000 characters'),
  thread: atMost(10, 'ms', 'the longest event loop lag that a document causes'),
}

export const slowBody = below(50, 'ms', 'delay of /health by a body in chunks of one byte')

/** Budgets for the time to recover from a failure, or to propagate a change. */
export const reactions = {
  newLeader: below(1_500, 'ms', 'the median time without a leader after a kill'),
  hungLeader: below(4_000, 'ms', 'the longest put while the leader hangs'),
  silentLink: below(2_000, 'ms', "the longest pause of a client's writes when its member's links go silent"),
  otherPartition: below(5_000, 'ms', "the longest pause of a client's writes in other partitions"),
  deadline: below(5_000, 'ms', 'a command with a deadline of 2 s gives up on a silent server'),
  restart: atMost(5_000, 'ms', 'three killed servers serve again, after a million puts'),
  replacement: atMost(10_000, 'ms', 'a member is replaced under load'),
  encryptedFailover: atMost(8_000, 'ms', "1,000 encrypted clients are served after the leader's death"),
  revocation: atMost(1_000, 'ms', 'a revocation ends open watches'),
  deadInstance: atMost(100, 'ms', 'no more calls go to a killed instance'),
  repeatedEvents: atMost(50, 'ms', 'events that a group sees again after a kill'),
  settings: atMost(1_000, 'ms', 'all apps have a changed setting'),
  firstAnswer: atMost(30, 's', 'from `new` to an answered call'),
  lostHost: atMost(40, 's', 'instances of a lost host run elsewhere'),
  killedLock: atMost(3_000, 'ms', 'a single service ends after the process of its lock'),
  lostLock: atMost(8_000, 'ms', 'a single service without a runner ends after losing its lock'),
  gatewayStop: below(5_000, 'ms', 'a gateway with an open link stops'),
  shownFlood: below(2_000, 'ms', 'the dashboard shows the last of a flood of writes'),
  shownKey: atMost(1_000, 'ms', 'the dashboard shows a new key'),
  shownProblem: atMost(5_000, 'ms', 'the dashboard names a killed node or a crashing service'),
}

/** Budgets for the share of a steady load that is served during a disruption. */
export const served = {
  duringRestarts: atLeast(90, '%', 'of 2,000 calls a second while instances restart'),
  withoutServers: atLeast(90, '%', 'of 500 calls a second while no server runs'),
  withoutRunner: atLeast(90, '%', 'of 500 calls a second while the runner is away'),
  duringRenewals: atLeast(0.2, '/s', 'requests of each client while certificates are renewed'),
}

export const hostileModule = {
  puts: atLeast(50, '%', 'of their puts that others keep beside a hostile module'),
  otherProgram: atMost(3_000, 'ms', 'the slowest call of another program meanwhile'),
  elections: atMost(0, 'times', 'the term rises meanwhile'),
  waits: atMost(0, 'times', 'a call of a counter at full speed waits for its share'),
}

export const upload = {
  elections: atMost(0, 'times', 'the term rises while a folder of 8 MiB is uploaded'),
  writes: atLeast(5, 'times', 'each of 100 clients writes meanwhile'),
}

/** Memory that must not grow with the amount of work. */
export const memory = {
  server: below(400, 'MiB', 'most memory of a server during a million puts and a restart'),
  streams: below(20, 'MB', 'heap and buffers for 100 streams of 100,000 events'),
  queues: below(200, 'MB', 'memory of a member after a million jobs'),
  damagedFrames: atMost(100, 'MB', 'what a million damaged frames add to a process'),
  floodedPage: below(20, 'MB', "the dashboard's heap under a flood of writes"),
}

/** How much a figure of the soak may grow from the middle third of the run to the last third. */
export const soak = {
  liveMemory: atMost(5, '%', 'growth of heap and buffers after a garbage collection'),
  residentMemory: atMost(10, '%', 'growth of resident memory'),
  disk: atMost(10, '%', 'growth of a data directory or of the backups'),
  descriptors: atMost(10, '%', 'growth of open descriptors'),
  processor: atMost(25, '%', 'growth of the use of the processor'),
  medianLatency: atMost(25, '%', 'growth of the median latency'),
  tailLatency: atMost(50, '%', 'growth of the 99th percentile of latency, or of the longest in a restart'),
}

export const unitTests = atMost(120, 's', '`npm test`')
