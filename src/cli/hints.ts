/**
 * The hint that the CLI prints for each error code: usually a command that helps. The hints are kept apart from the
 * error codes so that browser bundles do not include them.
 */
import type { ErrorCode } from '../../base/index.ts'

/** `COMMAND` is replaced with the name of the command that failed. */
export const seeHelp = 'see "nitrostate COMMAND --help"'
/** The hint when no node can be reached. */
export const unreachableHint =
  'is the cluster running at --endpoints? "nitrostate dev" starts one on this machine, and --data-dir reaches an embedded node'
/** The hint when no node can be reached at the addresses in an identity file. */
export const clusterMovedHint =
  'these addresses are those of your identity, see "nitrostate env list"; if the cluster has moved, give --endpoints once'
/** The hint when the member that owns `--data-dir` cannot be reached. */
export const localNodeDownHint =
  'the node of --data-dir does not answer: start its server or application, or ask another member with --endpoints'
export const operatorKeyHint =
  'give --operator-key the file that "nitrostate trust operator-key" made for an operator of this cluster'
export const proposalHint = 'let the operators sign a proposal; see "nitrostate trust proposal --help"'
export const unknownKeyHint = 'an administrator runs "nitrostate invite --user NAME --verify", and you log in with that'
export const refusedOrderHint = 'this change is used up: give the order anew, and have the operators sign it again'
export const restoredBackupHint =
  'this cluster is a restored backup, and starts nothing until "nitrostate service host resume"'
export const mergeFirstHint =
  'name one backup; "nitrostate snapshot merge FOLDER FILE" makes one from the files of a continuous backup'

/** The hints of `snapshot list` and `snapshot merge`, which read a folder and ask no cluster. */
export const archiveHints: Readonly<Partial<Record<ErrorCode, string>>> = {
  SnapshotInvalid: `check --key-file, or fetch the archive again; ${seeHelp}`,
  WrongCluster: '"nitrostate snapshot list FOLDER" shows the clusters and their spans of time',
}

const seeStatus = 'see "nitrostate status"'
export const notReadyHint: string = `the cluster may have no leader, or its members may not be ready: ${seeStatus}`
const tryAgain = `try again, or ${seeStatus}`
const seeHolders = 'see who holds what with "nitrostate locks"'
const seeDocuments = 'see "nitrostate doc list"'
const seeLeases = 'see "nitrostate lease list"'
const seeMembers = 'see "nitrostate member list"'
const seeUsers = 'see "nitrostate user list"'
const seeRoles = 'see "nitrostate role list"'
const seePrograms =
  'see the active programs with "nitrostate program list"; "nitrostate server --programs FILE" loads one'
const tooLarge = `send less at a time; ${seeHelp}`
const anotherIdentity =
  'get another identity with "nitrostate login INVITE"; a member makes invites with "nitrostate invite --user NAME --data-dir DIR"'
const replace = 'replace the member with one that has an empty directory: "nitrostate member replace NAME"'
const mayHaveHappened = 'the write may or may not have happened: find out with "nitrostate get KEY"'

/**
 * The default hints. They are not used if a command attaches its own hint to the error, or if the error message already
 * names a command.
 */
export const defaultHints: Readonly<Record<ErrorCode, string>> = {
  InvalidArgument: seeHelp,
  KeyTooLarge: seeHelp,
  ValueTooLarge: `spread the value over several keys; ${seeHelp}`,
  RequestTooLarge: tooLarge,
  NoSpace: 'see what is short with "nitrostate status --cluster --resources"; deletes still work',
  LimitExceeded: `ask for less at a time, such as a narrower range, or end what is no longer needed; ${seeHelp}`,
  InvalidModule:
    'build the module as the message says; "nitrostate program deploy FILE --check" tries it without deploying',
  HostFailed: `the node lacks WebAssembly, memory or addresses (ulimit -v): read its log, and ${seeStatus}`,
  ReplayRefused:
    'start that node once with the earlier code of its programs; its log names the method, and "nitrostate server --help" has the last resort, --accept-changed-results',
  NotCanonical: seeHelp,
  UnknownProgram: seePrograms,
  UnknownMethod: seePrograms,
  ProgramError: `nothing was changed; ${seeHelp}`,
  NonDeterministic:
    'nothing was changed; use tx.random() or an argument instead, and load the new version beside the old one with "nitrostate server --programs FILE"',
  CallInterrupted: 'fix the program, or give it more time with "nitrostate server --call-timeout-ms MS"',
  InvalidValue: 'look at the value with "nitrostate get KEY"; overwrite or delete the key, or change the schema',
  NotFound: seeHelp,
  Compacted: 'history does not go back that far: ask for a later revision; the newest is in "nitrostate status"',
  FutureRevision: 'the newest revision is in "nitrostate status"',
  LeaseNotFound: seeLeases,
  LeaseExists: `leave --id out, or ${seeLeases}`,
  InsufficientRights: 'see the counter with "nitrostate doc get KEY"',
  HistoryCompacted: 'read the document anew with "nitrostate doc get KEY"',
  PastMissing: 'read the document anew with "nitrostate doc get KEY"',
  ProtocolMismatch:
    'a cluster keeps the protocol with which it was founded; see --consensus in "nitrostate server --help"',
  DocumentGone: seeDocuments,
  NotHeld: seeHolders,
  CapacityMismatch: `choose another name, or ${seeHolders}`,
  LeaseLost: `the lease was revoked, or could not be renewed in time; ${seeStatus}`,
  LockLost: `others may hold it now; ${seeHolders}`,
  Reentrant: seeHolders,
  Conflict: tryAgain,

  UserEmpty:
    'get an identity with "nitrostate login INVITE", log in with --user and the password in NITROSTATE_PASSWORD, ' +
    'or as the owner with --data-dir',
  UserNotFound: `${seeUsers}; "nitrostate user add NAME" adds a user`,
  UserExists: seeUsers,
  RoleEmpty: seeRoles,
  RoleNotFound: `${seeRoles}; "nitrostate role add ROLE" adds a role`,
  RoleExists: seeRoles,
  RoleNotGranted: 'see the roles of a user with "nitrostate user get NAME"',
  PermissionNotGiven: seeHelp,
  PermissionNotGranted: 'name exactly the keys that "nitrostate role get ROLE" shows',
  PermissionDenied:
    'log in with --user root and the password in NITROSTATE_PASSWORD, or use --data-dir on the machine of a member; ' +
    seeHelp,
  RootUserNotFound: 'run "nitrostate user add root", then "nitrostate user grant-role root root"',
  RootRoleNotGranted: 'run "nitrostate user grant-role root root"',
  InvalidAuthManagement: `root keeps its user and role until "nitrostate auth disable"; ${seeHelp}`,
  AuthFailed:
    'the password is read from NITROSTATE_PASSWORD; if root has lost it: "nitrostate user passwd root --data-dir DIR"',
  NoPasswordUser: 'the owner can set the first password: "nitrostate user passwd NAME --data-dir DIR"',
  AuthNotEnabled: 'leave --user out, or enable authentication with "nitrostate auth enable"',
  InvalidAuthToken: 'give another token to "nitrostate login --with-token"',
  AuthOldRevision:
    'the password has changed, or the identity was revoked: give a new password in NITROSTATE_PASSWORD, or see "nitrostate login --help"',

  InviteInvalid: 'whoever runs the cluster can make another one: "nitrostate invite", on a member with --data-dir',
  CertificateInvalid: anotherIdentity,
  CertificateRevoked: anotherIdentity,
  SignatureRequired: 'sign it: use an identity with a key, as "nitrostate login INVITE" makes it, and give --verify',
  ReceiptInvalid:
    'do not trust this answer; compare the cluster id with "nitrostate status -o json", and ask another member',
  EncryptionRequired:
    'get an identity with "nitrostate login INVITE", use a password and --trust, or --data-dir on the machine of a member',

  Unavailable: `is the cluster running at --endpoints? ${seeStatus}; "nitrostate dev" starts one on this machine, and --data-dir reaches an embedded node`,
  Timeout: `${notReadyHint}, or allow more time with --timeout`,
  Cancelled: mayHaveHappened,
  NotLeader: `the cluster may be electing a leader: ${tryAgain}`,
  ProposalDropped: `the leader is busy or changing: ${tryAgain}`,
  Overloaded: `too many requests at once: slow down and ${tryAgain}`,
  SessionEvicted: mayHaveHappened,
  Superseded: mayHaveHappened,
  ConnectionClosed: `the node closed the connection: ${tryAgain}`,
  Closed: `the node is stopping: ${tryAgain}`,

  IdentityLost: `if that is not the wrong --data-dir, ${replace}`,
  NotBootstrapped: `start every node named in --peers; ${seeStatus}`,
  MemberUnknown: seeMembers,
  MemberExists: `${seeMembers}; if this member has lost its data, use "nitrostate member replace NAME"`,
  MembershipChangePending: `another change is in progress: try again in a moment, or ${seeMembers}`,
  LearnerNotReady: 'the learner is still catching up: watch it in "nitrostate member list" and try again',
  UnsafeMembershipChange: `add other members or bring them back first: ${seeMembers}`,
  QuorumLost: `start the replica again, so that it enters a new cluster; ${seeMembers}`,
  Removed: `give --endpoints of the members that are left; ${seeMembers}`,

  WrongCluster: 'check --endpoints, and see with "nitrostate env list" which cluster is meant',
  DuplicateName: `stop the other process, or choose another name; ${seeHelp}`,
  UnsupportedVersion: 'compare "nitrostate --version" here and on every member',
  MalformedFrame: 'something else may listen at --endpoints: compare with "nitrostate member list"',
  FrameTooLarge: tooLarge,
  AddressInUse: `stop what listens there, or choose another address; ${seeHelp}`,
  InsecureAddress: `listen on 127.0.0.1, or encrypt; ${seeHelp}`,

  ServiceNotFound: 'see "nitrostate services"',
  EndpointNotFound: '"nitrostate call SERVICE" lists the endpoints',
  ServiceError: '"nitrostate call SERVICE ENDPOINT --help" shows what it takes',
  HandlerFailed: 'see why with "nitrostate logs SERVICE"',
  BuildFailed: 'fix it, and try again with "nitrostate run"',
  ReleaseFailed: 'the whole output is in "nitrostate logs SERVICE"',
  NoRoom: 'the change is kept, and takes effect as soon as it can; see "nitrostate service host list"',

  DataCorrupt: `read the log of the node; if its data is damaged, ${replace}`,
  LogDamaged: replace,
  StateDamaged: 'the member gets its state anew: watch it in "nitrostate status"',
  SnapshotInvalid:
    'the file is damaged or not a snapshot: use another backup, or save one with "nitrostate snapshot save FILE", or with etcdctl',
  DiskFull: 'free space on that disk and try again; see "df -h"',
  DiskFailed: 'check the disk with "dmesg", then try again',
  DirectoryUnusable:
    'see with "ls -ld" who may use this directory: run the command as that user, or choose another one',
  DirectoryLocked: `stop the other process, or give another --data-dir; ${seeHelp}`,
  StateDiverged:
    'see "nitrostate status --cluster", mend the method that it names, then run "nitrostate member choose-state NAME"',
  UnsupportedFormat: 'use the version that has written the data; this one is "nitrostate --version"',

  Internal: 'this is a defect: report it with the log of the node and "nitrostate --version"',
}

/**
 * Hints for `NotFound`: maps the first words of the failed command to the command that lists the existing items. The
 * longest match wins.
 */
export const listCommands: Readonly<Record<string, string>> = {
  get: 'range --keys-only',
  history: 'range --keys-only',
  doc: 'doc list',
  program: 'program list',
  env: 'env list',
  logs: 'services',
  services: 'services',
  service: 'services',
  'service update': 'services SERVICE --releases',
  'service config': 'service config get SERVICE',
  'service config versions': 'services',
  'service config rollback': 'service config versions SERVICE',
  'service host': 'service host list',
  'service namespace': 'service namespace list',
  'service queue': 'service queue list',
  'service stream': 'service stream list',
  'service stream retry': 'service stream groups STREAM',
  'service stream discard': 'service stream groups STREAM',
  'service stream rewind': 'service stream groups STREAM',
  'trust revoke': 'trust invites',
}
