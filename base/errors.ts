/**
 * Defines `NitroError`, the one error class of the public API, and the table of its stable error codes.
 *
 * Every error reports in `executed` whether the request took effect:
 *  - `no`    it was not executed and never will be
 *  - `maybe` it may have been executed, or may still be
 *  - `yes`   it was executed; the error is about what came after
 *
 * NitroErrors report problems outside our code (bad input, disks, peers). A broken internal invariant is an assertion
 * failure (`assert.ts`), which is never part of the public contract.
 */
import { isError, shareAcrossCopies } from './realms.ts'
import type { ValueMap } from './value.ts'

/** What is known about the effect of a request that ended in an error. */
export type Executed = 'no' | 'maybe' | 'yes'

interface CodeRow {
  /** Whether the same request can succeed when it is repeated. */
  readonly retryable: boolean
  readonly executed: Executed
  readonly summary: string
}

const row = (retryable: boolean, executed: Executed, summary: string): CodeRow => ({
  retryable,
  executed,
  summary,
})

/** All error codes, with their defaults. They are explained in docs/reference/errors.md. */
export const errorCodes = {
  // the caller's input
  InvalidArgument: row(false, 'no', 'An option or argument is missing, malformed or out of range.'),
  KeyTooLarge: row(false, 'no', 'The key is empty or longer than the limit.'),
  ValueTooLarge: row(false, 'no', 'The value is longer than the limit.'),
  RequestTooLarge: row(false, 'no', 'The encoded command or answer is larger than the limit.'),
  LimitExceeded: row(false, 'no', 'A count or a size is above its limit.'),
  NotCanonical: row(false, 'no', 'A value has no canonical form, or bytes are not the canonical form.'),
  UnknownProgram: row(false, 'no', 'No program of this name is active.'),
  UnknownMethod: row(false, 'no', 'The program has no method of this name.'),
  ProgramError: row(false, 'yes', 'A program method threw; its effects were rolled back.'),
  NonDeterministic: row(
    false,
    'yes',
    'A program method did something non-deterministic; its effects were rolled back.',
  ),
  CallInterrupted: row(false, 'no', 'A method or query took too much time or memory; it has changed nothing.'),
  InvalidModule: row(false, 'no', 'The WebAssembly module failed validation.'),
  InvalidValue: row(false, 'no', 'A stored value is not JSON, or the schema of its collection refuses it.'),
  NotFound: row(false, 'no', 'The named thing does not exist.'),
  Compacted: row(
    false,
    'no',
    'The revision is older than the history that is kept, or retention has dropped the event at which a reader of a stream goes on.',
  ),
  FutureRevision: row(false, 'no', 'The revision is newer than the newest one of the node that was asked.'),
  LeaseNotFound: row(false, 'no', 'The lease does not exist, or has expired.'),
  LeaseExists: row(false, 'no', 'A lease of this id exists already.'),
  InsufficientRights: row(false, 'no', 'This replica of a bounded counter holds too few rights.'),
  HistoryCompacted: row(false, 'no', 'The history that is asked for, or that an update builds on, is compacted.'),
  PastMissing: row(false, 'no', 'An update builds on changes that the document does not have.'),
  ProtocolMismatch: row(
    false,
    'no',
    'The cluster orders its log by another protocol, or this is not possible with its protocol.',
  ),
  DocumentGone: row(false, 'no', 'The document was deleted or never created; another may have its name now.'),
  NotHeld: row(false, 'no', 'The grant with this fencing token is not held.'),
  CapacityMismatch: row(false, 'no', 'Others use the semaphore or lock with another capacity.'),
  LeaseLost: row(false, 'no', 'The owner can no longer be sure of its lease.'),
  LockLost: row(false, 'no', 'The grant has ended, or its holder can no longer be sure of it.'),
  Reentrant: row(false, 'no', 'The caller already holds what it asks for, and would wait for itself.'),
  Conflict: row(true, 'no', 'The key was changed concurrently between read and write on every attempt.'),
  // users and permissions
  UserEmpty: row(false, 'no', "The user's name is empty, or the request names no user and authentication is enabled."),
  UserNotFound: row(false, 'no', 'There is no user of this name.'),
  UserExists: row(false, 'no', 'A user of this name exists already.'),
  RoleEmpty: row(false, 'no', "The role's name is empty."),
  RoleNotFound: row(false, 'no', 'There is no role of this name.'),
  RoleExists: row(false, 'no', 'A role of this name exists already.'),
  RoleNotGranted: row(false, 'no', 'The user does not have this role.'),
  PermissionNotGiven: row(false, 'no', 'No permission was given.'),
  PermissionNotGranted: row(false, 'no', 'The role does not have this permission.'),
  PermissionDenied: row(false, 'no', 'The user may not do this.'),
  RootUserNotFound: row(false, 'no', 'There is no user root, so authentication cannot be enabled.'),
  RootRoleNotGranted: row(
    false,
    'no',
    'The user root does not have the role root, so authentication cannot be enabled.',
  ),
  InvalidAuthManagement: row(false, 'no', 'A permission without keys, or a change that would lock root out.'),
  AuthFailed: row(false, 'no', 'Unknown user or wrong password.'),
  NoPasswordUser: row(false, 'no', 'The user has no password and can not log in with one.'),
  AuthNotEnabled: row(false, 'no', 'Authentication is not enabled.'),
  InvalidAuthToken: row(
    false,
    'no',
    'The token is malformed, expired, or invalidated by a password change or by re-enabling authentication.',
  ),
  AuthOldRevision: row(
    false,
    'no',
    'Users, roles or permissions changed after the caller was identified: identify it again.',
  ),
  // identities
  InviteInvalid: row(false, 'no', 'The invite is unknown, used up, expired, revoked, or for another cluster.'),
  CertificateInvalid: row(
    false,
    'no',
    'The certificate is from another authority, not valid at this time, or names somebody else.',
  ),
  CertificateRevoked: row(false, 'no', 'The certificate was revoked: its holder needs a new invite.'),
  EncryptionRequired: row(false, 'no', 'The node accepts no plain text, or a secret would be unencrypted.'),
  SignatureRequired: row(false, 'no', 'The cluster takes this command only if its user has signed it.'),
  ReceiptInvalid: row(false, 'maybe', "A receipt or a member's answer failed verification."),
  // availability
  Unavailable: row(true, 'no', 'No leader, or no endpoint could be reached, before the deadline.'),
  Timeout: row(true, 'maybe', 'The deadline passed before an answer came.'),
  Cancelled: row(false, 'maybe', 'The caller aborted the request.'),
  NotLeader: row(true, 'no', 'This node is not the leader and could not forward the request.'),
  ProposalDropped: row(true, 'no', 'The leader has too much uncommitted work, or is handing over.'),
  Overloaded: row(true, 'no', 'A queue is full; slow down and try again.'),
  NoSpace: row(
    true,
    'no',
    'The state may not grow: a quota is reached, or members are short of disk or memory. Or room is short, and a group keeps a stream beyond its `retainBytes`.',
  ),
  SessionEvicted: row(false, 'maybe', 'The session is no longer known; its answers are gone.'),
  Superseded: row(false, 'maybe', 'The answer is gone, because of an erasure or a newer answer.'),
  ConnectionClosed: row(true, 'maybe', 'The connection closed before an answer came.'),
  Closed: row(false, 'no', 'The node, client or store has been closed.'),
  // membership and identity
  IdentityLost: row(false, 'no', 'This data directory is not the one the cluster knows under this name.'),
  NotBootstrapped: row(true, 'no', 'The cluster has not formed yet: a peer is missing.'),
  MemberUnknown: row(false, 'no', 'No member of this name is in the configuration.'),
  MemberExists: row(false, 'no', 'A member of this name is already in the configuration.'),
  MembershipChangePending: row(true, 'no', 'Another membership change is still in progress.'),
  LearnerNotReady: row(true, 'no', 'The learner has not caught up yet, so it cannot be promoted.'),
  UnsafeMembershipChange: row(false, 'no', 'The change would leave the cluster without a healthy quorum.'),
  Removed: row(false, 'no', 'This member has been removed from the cluster.'),
  QuorumLost: row(false, 'no', 'Most voters are gone with their data, so this replica starts again without its own.'),
  // links
  WrongCluster: row(false, 'no', 'The other side belongs to another cluster.'),
  DuplicateName: row(false, 'no', 'A different process already uses this name.'),
  UnsupportedVersion: row(false, 'no', 'No protocol version is shared, or an active program or flag is missing.'),
  MalformedFrame: row(false, 'no', 'A frame or message could not be decoded.'),
  FrameTooLarge: row(false, 'no', 'A frame is larger than the limit.'),
  AddressInUse: row(false, 'no', 'The listen address is already in use.'),
  InsecureAddress: row(false, 'no', 'The address is not loopback, and plain text is not allowed.'),
  // services
  ServiceNotFound: row(true, 'no', 'No instance of the service is known.'),
  EndpointNotFound: row(false, 'no', 'The service has no endpoint of this name.'),
  ServiceError: row(false, 'yes', 'A handler refused the call, with a reason of its own.'),
  HandlerFailed: row(false, 'maybe', 'A handler threw; see the log of its instance.'),
  // running services
  BuildFailed: row(false, 'yes', 'A release could not be installed.'),
  ReleaseFailed: row(false, 'yes', 'A release did not become ready.'),
  NoRoom: row(false, 'yes', 'No host has room for the service.'),
  // disk
  DataCorrupt: row(false, 'no', 'Stored data failed verification.'),
  LogDamaged: row(false, 'no', 'The log, hard state or witness is damaged; this node may not vote.'),
  StateDamaged: row(false, 'no', 'The state is damaged; it is rebuilt from log and peers.'),
  SnapshotInvalid: row(false, 'no', 'A snapshot failed verification.'),
  DiskFull: row(false, 'maybe', 'The disk is full, or a file is too large.'),
  DiskFailed: row(false, 'maybe', 'The disk failed; the process must stop.'),
  DirectoryUnusable: row(false, 'no', 'The data directory cannot be read or written.'),
  DirectoryLocked: row(false, 'no', 'Another process uses the data directory.'),
  StateDiverged: row(false, 'no', 'The states of the members differ, and no quorum agrees with this one.'),
  ReplayRefused: row(false, 'no', 'A replay of the log would change the outcome of a call; this node stopped.'),
  UnsupportedFormat: row(false, 'no', 'This version does not know the format of the data.'),
  // defects
  HostFailed: row(false, 'maybe', 'The node could not run a WebAssembly module.'),
  Internal: row(false, 'maybe', 'A defect in NitroState; the cause has the stack.'),
} as const satisfies Record<string, CodeRow>

/** The stable name of an error. */
export type ErrorCode = keyof typeof errorCodes

/** Machine-readable details of an error. They are canonical values, so that they can be sent to other processes. */
export type ErrorDetails = ValueMap

/** Optional properties of a {@link NitroError}. The defaults come from the table of error codes. */
export interface ErrorOptions {
  readonly retryable?: boolean
  readonly executed?: Executed
  readonly details?: ErrorDetails
  readonly cause?: unknown
}

/** The one error class of the public API. Compare `code`, never the message. */
export class NitroError extends Error {
  static {
    shareAcrossCopies(this, 'NitroError')
  }

  readonly code: ErrorCode
  /** Whether the same request can succeed when it is repeated. */
  readonly retryable: boolean
  /** Whether the request was executed. After `maybe`, repeating it may apply it twice. */
  readonly executed: Executed
  readonly details: ErrorDetails

  constructor(code: ErrorCode, message: string, options: ErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.name = 'NitroError'
    this.code = code
    this.retryable = options.retryable ?? errorCodes[code].retryable
    this.executed = options.executed ?? errorCodes[code].executed
    this.details = options.details ?? {}
  }
}

/** True for a {@link NitroError}, optionally of one code. */
export function isNitroError(value: unknown, code?: ErrorCode): value is NitroError {
  return value instanceof NitroError && (code === undefined || value.code === code)
}

/**
 * Whether a node or client stopped because its owner closed it. If it stopped by itself, the error's `cause` is the
 * reason.
 */
export function isClosedByOwner(error: unknown): boolean {
  return isNitroError(error, 'Closed') && error.cause === undefined
}

/** Returns a NitroError unchanged. Anything else is a bug, and is wrapped as the cause of an `Internal` error. */
export function asNitroError(thrown: unknown): NitroError {
  return isNitroError(thrown) ? thrown : new NitroError('Internal', messageOf(thrown), { cause: thrown })
}

/** True when a string is a known {@link ErrorCode}; for decoding errors that crossed the wire. */
export function isErrorCode(value: string): value is ErrorCode {
  return Object.hasOwn(errorCodes, value)
}

/** Returns a text for any thrown value. It never throws, because its callers are already handling a failure. */
export function messageOf(thrown: unknown): string {
  try {
    if (!isError(thrown)) return String(thrown)
    // `Object.assign(error, body)` can put anything into these fields.
    const { message, errors } = thrown as { readonly message?: unknown; readonly errors?: unknown }
    // When all addresses of a host fail, Node throws an `AggregateError` without a message.
    if (message === '' && Array.isArray(errors))
      return errors
        .filter(isError)
        .map((one) => one.message)
        .join('; ')
    return typeof message === 'string' ? message : (JSON.stringify(message) ?? String(thrown))
  } catch {
    return '[object Object]'
  }
}

/**
 * Returns the stack trace of a bug, for the log. Returns undefined for other NitroErrors, whose stack traces are of no
 * use.
 */
export function stackOf(thrown: unknown): string | undefined {
  try {
    const defect = isNitroError(thrown, 'Internal') ? thrown.cause : thrown
    return isError(defect) && !isNitroError(defect) ? defect.stack : undefined
  } catch {
    // Reading a stack can run the application's code.
    return undefined
  }
}
