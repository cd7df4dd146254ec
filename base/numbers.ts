/**
 * The registry of numbers and tags that are stored on disk or sent on the wire. Once assigned, a number is never
 * changed or reused. Some are reserved for features that this release does not have yet.
 */

/** Flags (feature gates). Each changes how the state machine applies commands, and is enabled through the log. */
export const flagNumbers = {
  auth: 1,
  ground: 2,
  trust: 3,
  documents: 4,
  streams: 5,
  draws: 6,
  bft: 7,
  wasm: 8,
  programOptions: 9,
  settings: 10,
  programs: 11,
  signedBatches: 12,
  jobs: 13,
  rotation: 14,
  signedCommands: 15,
  largeDocuments: 16,
  deviceRevocation: 17,
  access: 18,
  expiry: 19,
  queues: 20,
  streamSettings: 21,
  lenientMethods: 22,
  rebasedChanges: 23,
  reclaiming: 24,
  erasure: 25,
  jobOptions: 26,
  safeDefaults: 27,
} as const

/** The numbers by which commands refer to the built-in programs. */
export const programNumbers = {
  kv: 1,
  session: 2,
  lease: 3,
  sync: 4,
  system: 5,
  auth: 6,
  trust: 7,
  documents: 8,
  streams: 9,
  draws: 10,
  modules: 11,
  cluster: 12,
  signed: 13,
  queues: 14,
} as const

/**
 * The flag that must be enabled before a program's commands may enter the log; 0 for programs that every release has.
 * The function lets bundlers leave this table and `flagNumbers` out of web pages.
 */
export const programFlags: Readonly<Record<keyof typeof programNumbers, number>> = /* @__PURE__ */ (() => ({
  kv: 0,
  session: 0,
  lease: 0,
  sync: 0,
  system: 0,
  auth: flagNumbers.auth,
  trust: flagNumbers.trust,
  documents: flagNumbers.documents,
  streams: flagNumbers.streams,
  draws: flagNumbers.draws,
  modules: flagNumbers.wasm,
  cluster: flagNumbers.settings,
  signed: flagNumbers.signedCommands,
  queues: flagNumbers.queues,
}))()

/** Kinds of messages between members; clients and meshes send `gossip`, too, and clients `channels`. */
export const memberFrames = {
  raft: 16,
  forward: 17,
  forwardResult: 18,
  snapshotChunk: 19,
  snapshotControl: 20,
  bootstrap: 21,
  hash: 22,
  gossip: 23,
  bft: 24,
  draws: 25,
  fold: 26,
  health: 27,
  interruptedCalls: 28,
  divergence: 29,
  space: 30,
  linkHeartbeat: 31,
  replicaStatus: 48,
  cosign: 49,
  keyProof: 51,
  receipts: 52,
  hungApplication: 53,
  upgrade: 54,
  channels: 56,
  headroom: 57,
  secondCluster: 58,
  readLease: 60,
} as const

/** Kinds of messages between a client and a node. */
export const clientFrames = {
  commands: 32,
  results: 33,
  queries: 34,
  queryResults: 35,
  call: 36,
  reply: 37,
  stream: 38,
  leaderHint: 39,
  watch: 40,
  watchEvents: 41,
  actFor: 42,
} as const

/** Kinds of messages between apps. The remaining numbers up to 79 are reserved for them. */
export const serviceFrames = {
  call: 64,
  data: 65,
  end: 66,
  reply: 67,
  error: 68,
  cancel: 69,
  credit: 70,
  drain: 71,
  drained: 72,
  notice: 73,
} as const

/**
 * The tag after the zero byte of a reserved key. Nothing is stored under `program`: such a key represents a program in
 * permissions.
 */
export const keyTags = {
  syncEntry: 's',
  syncCell: 'c',
  syncMark: 'x',
  program: 'p',
  product: 'n',
  document: 'd',
  documentUpdate: 'u',
  draw: 't',
  module: 'm',
  queue: 'q',
  deletedWriters: 'y',
} as const

/** Begins the keys by which members share the making of backups. Its tag is `product`. */
export const backupKeyPrefix = '\0n_backups/progress/'

/** Begins the keys that record the newest OIDC token of each user. Its tag is `product`. */
export const oidcKeyPrefix = '\0n_oidc/'

/** The tags of fields that follow a hello since protocol 2. */
export const helloFields = {
  role: 1,
  keys: 2,
  signature: 3,
  foundingProof: 4,
  consensus: 5,
  capabilities: 6,
  joinProofs: 7,
  callee: 8,
  challenge: 9,
  release: 10,
} as const

/** The values of the `role` field of a hello message. */
export const helloRoles = { peer: 0, client: 1, service: 2, device: 3 } as const

/** Optional features that a peer advertises in its hello message, in addition to its protocol version. Members advertise each new one. */
export const capabilities = {
  bft: 2,
  errorMessages: 4,
  discovery: 10,
  requiresTls: 11,
  announcesAddress: 12,
  signedFrames: 13,
  channels: 17,
  headroom: 18,
  secondCluster: 19,
  packedMessages: 20,
  readLeases: 23,
} as const

/**
 * The capabilities that every member has, and that only release 0.5.0 still looks for. Members may stop sending them once
 * they refuse that release. The numbers are never reused.
 */
export const retiredCapabilities: readonly number[] = [1, 3, 5, 6, 7, 8, 9, 14, 15]

/**
 * The labels under which keys are derived from the cluster secret. Changing a label invalidates everything derived with
 * it.
 */
export const trustPurposes = {
  authority: 'authority',
  tickets: 'tickets',
  logins: 'logins',
  members: 'members',
  namespace: 'namespace',
  earlierSecrets: 'earlier secrets',
} as const
