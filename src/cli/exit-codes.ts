/** The exit codes of commands, and one line of advice for each error that a person can do something about. */
import { isNitroError, messageOf, type ErrorCode, type NitroError } from '../../base/index.ts'
import { asTyped } from '../server/process.ts'
import { escapeText } from './bytes-text.ts'
import { shortMessage } from './unreachable.ts'

/** Exit codes of every command. */
export const exitCodes = { ok: 0, error: 1, usage: 2, notFound: 3, lost: 4, unavailable: 5 } as const

/** Ends a command with an exit code, and without a further message. */
export class ExitWith extends Error {
  readonly exitCode: number

  constructor(exitCode: number) {
    super(`exit code ${exitCode}`)
    this.name = 'ExitWith'
    this.exitCode = exitCode
  }
}

const codeOf: Partial<Record<ErrorCode, number>> = {
  InvalidArgument: exitCodes.usage,
  NotFound: exitCodes.notFound,
  EndpointNotFound: exitCodes.notFound,
  LeaseNotFound: exitCodes.notFound,
  LeaseLost: exitCodes.lost,
  LockLost: exitCodes.lost,
  MemberUnknown: exitCodes.notFound,
  UserNotFound: exitCodes.notFound,
  RoleNotFound: exitCodes.notFound,
  Unavailable: exitCodes.unavailable,
  Timeout: exitCodes.unavailable,
  NotLeader: exitCodes.unavailable,
  ProposalDropped: exitCodes.unavailable,
  Overloaded: exitCodes.unavailable,
  Conflict: exitCodes.unavailable,
  ConnectionClosed: exitCodes.unavailable,
  NotBootstrapped: exitCodes.unavailable,
  ServiceNotFound: exitCodes.unavailable,
}

/** The advice if no node can be reached. */
export function nobodyHint(invocation: string): string {
  return `is the cluster running at --endpoints? "${invocation} dev" starts one on this machine`
}

const hints: Partial<Record<ErrorCode, string>> = {
  Unavailable:
    'is the cluster running at --endpoints? see "nitrostate status"; "nitrostate dev" starts one on this machine',
  Timeout: 'the cluster may have no leader: see "nitrostate status", or allow more time with --timeout',
  NotLeader: 'the cluster may be electing a leader: try again, or see "nitrostate status"',
  ProposalDropped: 'the leader is busy or changing: try again',
  Overloaded: 'too many requests at once: slow down and try again',
  ConnectionClosed: 'the node closed the connection: try again, or see "nitrostate status"',
  NotBootstrapped: 'start every node named in --peers',
  LeaseNotFound: 'see "nitrostate lease list"',
  AuthFailed:
    'the password is read from NITROSTATE_PASSWORD; if root has lost it: "nitrostate user passwd root --data-dir DIR"',
  NoPasswordUser: 'the owner can set the first password: "nitrostate user passwd NAME --data-dir DIR"',
  AuthOldRevision: 'the password has changed, or the identity was revoked: log in again',
  UserEmpty: 'log in with --user and the password in NITROSTATE_PASSWORD, or as the owner with --data-dir',
  UserNotFound: 'see "nitrostate user list"',
  RoleNotFound: 'see "nitrostate role list"; "nitrostate role add" adds a role',
  RootUserNotFound: 'run "nitrostate user add root", then "nitrostate user grant-role root root"',
  RootRoleNotGranted: 'run "nitrostate user grant-role root root"',
  MemberUnknown: 'see "nitrostate member list"',
  MemberExists: 'see "nitrostate member list"; if this member has lost its data, use "nitrostate member replace"',
  MembershipChangePending: 'another change is in progress: try again in a moment',
  LearnerNotReady: 'the learner is still catching up: watch it in "nitrostate member list" and try again',
  UnsafeMembershipChange: 'add other members or bring them back first: see "nitrostate member list"',
  InviteInvalid: 'whoever runs the cluster can make another one: "nitrostate invite", on a member with --data-dir',
  NoRoom: 'the change is kept, and comes about as soon as it can; see "nitrostate service host list"',
  EncryptionRequired:
    'get an identity with "nitrostate login INVITE", use a password and --trust, or --data-dir on the machine of a member',
  CertificateInvalid:
    'get another identity: "nitrostate login INVITE"; a member makes invites with "nitrostate invite --user NAME --data-dir DIR"',
  CertificateRevoked:
    'get another identity: "nitrostate login INVITE"; a member makes invites with "nitrostate invite --user NAME --data-dir DIR"',
  WrongCluster: 'the endpoints belong to different clusters: check --endpoints',
  UnsupportedVersion: 'the versions of client and nodes are too far apart: compare "nitrostate --version" on both',
  SnapshotInvalid: 'the file is damaged or not a snapshot: save another with "nitrostate snapshot save"',
  DiskFull: 'free space on that disk and try again',
  DirectoryUnusable:
    'see with "ls -ld" who may use this directory: run the command as that user, or choose another one',
  Compacted: 'history does not go back that far: ask for a later revision; the newest is in "nitrostate status"',
  FutureRevision: 'the newest revision is in "nitrostate status"',
  SessionEvicted: 'the write may or may not have happened: read the key to find out',
}

const ownHints = new WeakMap<Error, string>()

/** Gives an error another hint than that of its code, for a command that knows more. */
export function withHint(error: NitroError, hint: string): NitroError {
  ownHints.set(error, hint)
  return error
}

/** The exit code for an error that a command threw. */
export function exitCodeFor(error: unknown): number {
  if (error instanceof ExitWith) return error.exitCode
  return isNitroError(error) ? (codeOf[error.code] ?? exitCodes.error) : exitCodes.error
}

/** The message in one line, and a hint in a second line if there is one. Both name this program as the person types it. */
export function errorText(error: unknown, invocation = 'nitrostate'): string {
  if (!isNitroError(error)) return `error: ${escapeText(messageOf(error))}\n`
  const happened = error.executed === 'maybe' && error.code === 'Timeout' ? ' (it may still happen)' : ''
  const message = asTyped(escapeText(shortMessage(error)), invocation)
  const hint = (ownHints.get(error) ?? hints[error.code])?.replaceAll('"nitrostate ', `"${invocation} `)
  const lines = error.code === 'BuildFailed' || error.code === 'ReleaseFailed' ? lastLines(error.details['lines']) : ''
  return `error: ${error.code}: ${message}${happened}\n${lines}${hint === undefined ? '' : `hint: ${hint}\n`}`
}

/** The last lines that a program has written, set off from our own. */
export function lastLines(lines: unknown): string {
  return Array.isArray(lines)
    ? lines.map((line) => `  | ${escapeText(String(line).replaceAll('\t', '  '))}\n`).join('')
    : ''
}
