/**
 * The feature flags of the state machine. A flag gates a change in how commands are applied, so that all members switch
 * at the same log index.
 *
 * A release that changes an answer keeps the old behaviour next to the new one, lists the flag's number from
 * `base/numbers.ts` here and in `docs/reference/flags.md`, and checks `flagOn(number)` of the machine's `Activation`. A
 * log entry activates the flag once every member supports it; after an update, the flags above the baseline also wait until
 * they are needed (ADR 0088). Numbers are never reused. A flag is removed only when no log or state that started without it
 * can still exist.
 */
import { flagNumbers } from '../../base/index.ts'

/** One change of behaviour. */
export interface Flag {
  readonly number: number
  /** What is different when it is on. */
  readonly summary: string
}

/** Users, roles and permissions, and commands that name their caller. */
export const authFlag = flagNumbers.auth

/** Writable product keys (`reserved.ts`), members' public keys, and the owner setting a user's first password. */
export const productKeysFlag = flagNumbers.ground

/** The cluster's certificate authority, with invites and certificates. */
export const trustFlag = flagNumbers.trust

/** Collaborative documents. */
export const documentsFlag = flagNumbers.documents

/** Event streams with consumer groups. */
export const streamsFlag = flagNumbers.streams

/** Draws (the random beacon) and their distributed key generation. */
export const drawsFlag = flagNumbers.draws

/** Programs that are deployed as WebAssembly. */
export const wasmFlag = flagNumbers.wasm

/** Settings of the cluster, quotas, and shortages of disk or memory. */
export const settingsFlag = flagNumbers.settings

/** Changes in how methods of programs and modules run, and trace contexts in the events of streams. */
export const programsFlag = flagNumbers.programs

/** The rules for members that do not trust each other. Only BFT members offer it, so it is never on in a Raft cluster. */
export const signedBatchesFlag = flagNumbers.signedBatches

/** Streams as job queues: delayed events, keys that wait for a retry, rewinding, and retention of idle streams. */
export const jobsFlag = flagNumbers.jobs

/** Gradual rotation of the certificate authority. */
export const rotationFlag = flagNumbers.rotation

/** Commands that users sign, and orders of the operators. Like {@link signedBatchesFlag}, it is never on in a Raft cluster. */
export const signedCommandsFlag = flagNumbers.signedCommands

/** Documents in parts, the setting `documentBytes`, and any finite number in documents. */
export const largeDocumentsFlag = flagNumbers.largeDocuments

/** The list of a person's devices, and revoking one of them. */
export const deviceRevocationFlag = flagNumbers.deviceRevocation

/** Stricter checks of credentials, of ranges that span the keys of the product, and of unsigned commands on BFT. */
export const accessFlag = flagNumbers.access

/** Puts with a time to live, counters, a reserve for the leases of locks, and settings for the size of leases and writes. */
export const expiryFlag = flagNumbers.expiry

/** Job queues. */
export const queuesFlag = flagNumbers.queues

/** Settings in appends, the inherited size limit of dead letters, and fencing the consumers of a removed group. */
export const streamSettingsFlag = flagNumbers.streamSettings

/** Methods log without guards, and their results may have fields that are `undefined`. */
export const lenientMethodsFlag = flagNumbers.lenientMethods

/** Deleting a Yjs document leaves a record of its writers. */
export const deletedWritersFlag = flagNumbers.lenientMethods

/** A merge into a document understands `onlySubstitutes` and refuses rivals. Folds keep the counts of earlier writers. */
export const rebasedChangesFlag = flagNumbers.rebasedChanges

/** A compaction can erase deleted data. */
export const erasureFlag = flagNumbers.erasure

/** Priorities and attempts of single jobs, paused queues, and corrections to the ids and keys of jobs. */
export const jobOptionsFlag = flagNumbers.jobOptions

/** The time that log time has missed counts for the automatic leases of expiring keys. */
export const downtimeFlag = flagNumbers.safeDefaults

/** The keys of queues, and those that a program names, have a short history of their own. */
export const shortHistoryFlag = flagNumbers.safeDefaults

/** Streams keep what is unhandled, a dead letter is retried for its own group, and readers cannot act for other users' groups. */
export const protectedGroupsFlag = flagNumbers.safeDefaults

/** Revoking a user also ends the password, and refuses the credentials of other issuers until the user is invited again. */
export const fullRevocationFlag = flagNumbers.safeDefaults

/** Logging out ends one login of a user. */
export const logoutFlag = flagNumbers.safeDefaults

/** Members can hold read leases, which every later leader waits out. */
export const readLeasesFlag = flagNumbers.safeDefaults

/** The methods that a program marks with `mayExceedQuota`, and burials of events, have an allowance beyond the quotas. */
export const backlogAllowanceFlag = flagNumbers.safeDefaults

/** No job is handed out before a more urgent one that is due, and the jobs of an overdue worker no longer read as running. */
export const overdueJobsFlag = flagNumbers.safeDefaults

/** A failed job keeps its stack, a running one names its worker, a worker creates its queue, and a change of many jobs has a bound. */
export const jobDetailsFlag = flagNumbers.safeDefaults

/** A refused acquire names no holders, because its caller may lack the permission to read them. */
export const privateHoldersFlag = flagNumbers.safeDefaults

/** The flags that only BFT members offer. */
export const bftOnlyFlags: readonly number[] = [signedBatchesFlag, signedCommandsFlag]

/** The flags whose features trust a single member unless {@link signedBatchesFlag} is on. BFT has them only together with it. */
export const flagsNeedingSignatures: readonly number[] = [
  authFlag,
  trustFlag,
  documentsFlag,
  drawsFlag,
  wasmFlag,
  signedCommandsFlag,
]

/** The flags that this release knows, in order of numbers. */
export const knownFlags: readonly Flag[] = [
  { number: authFlag, summary: 'Commands can name their user, and users and roles can be managed.' },
  {
    number: productKeysFlag,
    summary: 'The cluster stores reserved keys and the public keys of members, and the owner can set a first password.',
  },
  { number: trustFlag, summary: 'The cluster can have a certificate authority, with invites and revocations.' },
  { number: documentsFlag, summary: 'Documents can be stored and compacted.' },
  { number: streamsFlag, summary: 'Streams and consumer groups are available, also in transactions.' },
  { number: drawsFlag, summary: 'Draws (the random beacon) are available.' },
  { number: wasmFlag, summary: 'WebAssembly programs can be deployed and called.' },
  {
    number: flagNumbers.programOptions,
    summary: 'In a JavaScript program, a put or range with a misspelt or unsupported option fails.',
  },
  {
    number: settingsFlag,
    summary: 'The cluster has settings such as quotas, and members report shortages of disk and memory.',
  },
  {
    number: programsFlag,
    summary:
      'Methods may log, are guarded further and can be skipped; modules are initialized, and their fuel is a setting; events keep their trace context.',
  },
  {
    number: signedBatchesFlag,
    summary:
      'On BFT only: members prove their keys, sign their batches and pay fuel. Decisions that the leader takes alone on Raft need the signatures of several members.',
  },
  {
    number: jobsFlag,
    summary:
      'Events of streams can be delayed, groups can let keys wait, retain their backlog and be rewound, and retention runs on idle streams.',
  },
  { number: rotationFlag, summary: 'The authority and the cluster secret can be rotated gradually.' },
  {
    number: signedCommandsFlag,
    summary: 'On BFT only: users can sign commands and verify reads, and operators can sign orders.',
  },
  {
    number: largeDocumentsFlag,
    summary: 'Documents can be larger than 1 MiB, are stored in parts, and hold any finite number.',
  },
  { number: deviceRevocationFlag, summary: 'The devices of a person are listed, and can be revoked one by one.' },
  {
    number: accessFlag,
    summary:
      'The machine refuses logins that have ended, also after a restore; OIDC tokens can be revoked; a range that spans the keys of the product needs their permission; and what a BFT member may write unsigned is bounded.',
  },
  {
    number: expiryFlag,
    summary:
      'A put can carry its time to live or add to a counter; short leases have a reserve; leases are listed in pages; the sizes of leases and transactions are settings; old cancels of locks, and the barriers of removed consumer groups, are deleted.',
  },
  { number: queuesFlag, summary: 'Job queues are available, also in transactions.' },
  {
    number: streamSettingsFlag,
    summary:
      'An append can carry the settings of its stream, dead letters inherit the size limit of their stream, and a group that is created again refuses the offsets of its earlier consumers.',
  },
  {
    number: lenientMethodsFlag,
    summary:
      'Methods may log under an error tracker, and fields that are undefined are left out of their results and errors. The writers of deleted Yjs documents are remembered.',
  },
  {
    number: rebasedChangesFlag,
    summary:
      'Rebased changes of a document are committed without waiting for a pause of its other writers, and only once even by older clients, so devices also rebase those of others. A document remembers its writers, the order of insertions, and the operations that decide conflicts for 30 days.',
  },
  {
    number: flagNumbers.reclaiming,
    summary:
      'The lease of a deleted expiring key counts in no quota. History and such leases give way before a shortage of memory refuses writes.',
  },
  { number: erasureFlag, summary: 'A compaction can erase deleted data from the state and from later backups.' },
  {
    number: jobOptionsFlag,
    summary:
      'Jobs can have a priority and attempts of their own, and queues can be paused. A committed job frees its id at once, and no job overtakes a due one with its key.',
  },
  {
    number: flagNumbers.safeDefaults,
    summary:
      'Time without a leader counts for expiring keys, and every program has the guarded constructor of dates. The program for BullMQ can be used. The keys of queues, and of programs that ask for it, have a short history. Streams keep unhandled events and dead letters, a dead letter is retried for its group alone, and groups belong to their users. Revoking a user ends the password too, and shuts out later OIDC tokens and certificates of other authorities. Logging out ends a login. Marked methods of programs, and dead letters, may exceed a quota. Urgent jobs run before a large batch that falls due with them, the jobs of a dead worker no longer read as running, and failed jobs keep their stacks. Running jobs name their workers, a worker creates its queue, and retrying or discarding all jobs leaves those that fail later. A refused request for a lock names no holders. Members can hold read leases.',
  },
]

/** The numbers of the flags that a member offers, up to `last`. */
export function flagsUpTo(last = Infinity, consensus: 'raft' | 'bft' = 'raft'): readonly number[] {
  const known = knownFlags.map(({ number }) => number)
  if (consensus === 'raft') return known.filter((flag) => flag <= last && !bftOnlyFlags.includes(flag))
  if (last >= signedBatchesFlag) return known.filter((flag) => flag <= last)
  // BFT needs the members' keys, so their flag can't be held back.
  return known.filter((flag) => flag === productKeysFlag || (flag <= last && !flagsNeedingSignatures.includes(flag)))
}

/** The last flag that all code above the machine assumes. */
export const lastBaselineFlag = flagNumbers.jobOptions

/** The flags without which a member serves no applications (ADR 0109). A member may lack WebAssembly. */
export function baselineFlags(consensus: 'raft' | 'bft'): readonly number[] {
  return flagsUpTo(lastBaselineFlag, consensus).filter((flag) => flag !== wasmFlag)
}

/** The flags of a new cluster that starts from a backup, which may be of the other protocol. */
export function restoredFlags(flags: readonly number[], isBft: boolean): readonly number[] {
  if (!isBft) return flags.filter((flag) => !bftOnlyFlags.includes(flag))
  const others = flags.filter((flag) => flag !== signedBatchesFlag)
  const needsSignatures = flags.some((flag) => flagsNeedingSignatures.includes(flag))
  return needsSignatures ? [...others, signedBatchesFlag].sort((a, b) => a - b) : flags
}
