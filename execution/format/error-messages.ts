/**
 * Builds readable error messages from an error's code and details. Stored results and results from older releases carry
 * no message. No text in this file is replicated, so all of it may change.
 */
import { errorCodes, isBytes, quoted, quotedIfNeeded } from '../../base/index.ts'
import type { ErrorCode, ErrorDetails, NitroError, Value } from '../../base/index.ts'
import { quotedKey } from './key-secrets.ts'

/** What each limit counts, by `details.name`. A limit without a row is still reported with its name and value. */
const countedByLimit: ReadonlyMap<unknown, string> = new Map(
  Object.entries({
    authPermissionsOfRole: 'permissions of one role',
    authRoles: 'roles',
    authRolesOfUser: 'roles of one user',
    authUsers: 'users',
    baseBytes: 'bytes in the document',
    delayedAtOnce: 'delayed events in one request',
    delayedEvents: 'delayed events',
    deployedPrograms: 'deployed programs',
    devices: 'devices',
    devicesOfUser: 'revoked devices of one user',
    documentBytes: 'bytes in the document',
    drawMembers: 'members of a BFT cluster that draws',
    drawNames: 'names of draws',
    foldedBytes: 'bytes in the compacted document',
    groups: 'groups of one stream',
    invites: 'invites',
    leaseBatch: 'leases in one keep-alive',
    leaseKeys: 'keys attached to one lease',
    leases: 'leases',
    leaseTtlMsMax: 'milliseconds to live',
    rangeBytes: 'bytes in a range that is sorted by value',
    rangeRecords: 'keys examined by one transaction',
    rangeScanKeys: 'keys in a filtered or sorted range',
    sessionAnswerBytes: 'bytes of unacknowledged answers in one session',
    sessionWindow: 'unanswered commands in one session',
    streams: 'streams',
    syncCells: 'values stored with locks and jobs',
    syncQueue: 'holders and waiters of one lock',
    transactionDepth: 'levels of nested transactions',
    transactionKeys: 'keys changed by one request',
    transactionOps: 'conditions or operations in one transaction',
    updateBytes: 'bytes in one update of a document',
    uses: 'uses of one invite',
    waitingKeys: 'keys of one partition that wait for a retry',
    watches: 'watches on one node',
    wholeBytes: 'bytes in the document and its updates',
  }),
)

const featureNames: ReadonlyMap<string, string> = new Map([
  ['auth', 'users or roles'],
  ['trust', 'invites or certificates'],
  ['modules', 'deployed programs'],
  ['cluster', 'cluster settings'],
  ['signed', 'signed commands'],
])

/** What the manual calls the feature of a built-in program, in the plural. */
export function featureName(program: string): string {
  return featureNames.get(program) ?? program
}

/** The message for a built-in program that BFT does not allow. */
export function notOnBftMessage(program: string): string {
  return `a cluster that runs BFT has no ${featureName(program)}`
}

/** The message for a missing permission. `target` describes the keys that were to be read or written. */
export function deniedMessage(user: string, access: string, target: string): string {
  const name = quotedIfNeeded(user)
  return `${name === user ? name : `the user ${name}`} has no role that may ${access} ${target}`
}

/** The message of a result that carries none. */
export function defaultMessage(code: ErrorCode, details: ErrorDetails): string {
  const { user, access } = details
  // The key in the details is left out: it may be only the start of a range, or somebody else's key on the same lease.
  if (code === 'PermissionDenied' && typeof user === 'string' && typeof access === 'string')
    return deniedMessage(user, access, 'this')
  return describe(code, details) ?? errorCodes[code].summary
}

/**
 * Returns the message that a node sends with an error of its machine. It is empty if the message can be derived from
 * the details, so that the first answer and a stored answer read the same.
 */
export function messageBeyondDetails({ code, details, message }: NitroError): string {
  return describe(code, details) === undefined ? message : ''
}

/** The way forward for a module that has run out of fuel. */
export const moreFuelAdvice = 'allow more fuel with "nitrostate config cluster set module-fuel"'

/** The end of the message of a `ProgramError`, by its code. */
const adviceByFailure: ReadonlyMap<unknown, string> = new Map([
  ['Error', " (see the node's log)"],
  ['Thenable', ': it must not be async or return a promise'],
  ['OutOfFuel', `: do less in one call, or ${moreFuelAdvice}`],
])

const moreMemberFuel = 'let the operator raise the rate with "nitrostate member fuel"'

/** Why a command of a signed frame was refused, by `details.reason`. */
const invalidByReason: ReadonlyMap<unknown, string> = new Map([
  ['notForFrames', 'only members send this command, and never in a signed frame'],
  ['namesCaller', 'a signed command runs as its signer, and can name no caller'],
  ['needsSession', 'this signed command needs a session, or a replay would run it twice'],
  ['takesNoSession', 'this signed command takes no session'],
  ['numberTaken', 'another command of the session has this number'],
  ['notVerifiable', 'members answer this query outside the log, so it cannot be verified: ask it without verify'],
  ['notAnInteger', 'add needs a key that holds a decimal integer, such as 42'],
  ['overflow', 'a counter must stay between -(2^53 - 1) and 2^53 - 1'],
])

type Describe = (details: ErrorDetails) => string | undefined

const descriptions: Partial<Readonly<Record<ErrorCode, Describe>>> = {
  LimitExceeded: (details) => lackOfFuel(details) ?? exceededLimit(details),
  Overloaded: overload,
  Unavailable: ({ reason, date }) => {
    if (date !== undefined) return 'the date of the session is not current; open another with the date in the details'
    return reason === 'maker' ? 'no current member has signed the command; send it again' : undefined
  },
  AuthFailed: ({ reason }) =>
    reason === 'key' ? 'the key that has signed the command is no key of its user: it needs a new invite' : undefined,
  SignatureRequired: ({ role }) =>
    `the cluster requires signatures${role === undefined ? '' : `, and the role ${formatDetail(role)} of unsigned commands does not allow this one`}; ` +
    'only the command line and programs that connect with verify can sign',
  NoSpace: lackOfSpace,
  InvalidArgument: (details) =>
    invalidByReason.get(details['reason']) ?? protectedKey(details) ?? exceededLimit(details),
  Conflict: ({ reason, program, prefix }) =>
    reason === 'prefixTaken'
      ? `the program ${formatDetail(program)} needs the prefix ${formatDetail(prefix)} for itself: move or delete the keys there`
      : undefined,
  KeyTooLarge: (details) => (details['bytes'] === 0 ? 'the key or name is empty' : tooLarge('key or name', details)),
  ValueTooLarge: (details) => tooLarge('value', details),
  RequestTooLarge: (details) => tooLarge('request or its answer', details),
  ProgramError: ({ program, method, code }) =>
    `${String(program)}.${String(method)} failed with ${String(code)}${adviceByFailure.get(code) ?? ''}`,
  NonDeterministic: ({ program, method, what }) =>
    `${String(program)}.${String(method)} is not deterministic: ${String(what)}`,
  CallInterrupted: ({ program, method }) =>
    `${String(program)}.${String(method)} took too much time or memory, and was skipped: look for an endless loop`,
  UnknownProgram: withDetail('program', (program) => `no program ${program} is in force`),
  UnknownMethod: ({ program, method }) =>
    program === undefined ? undefined : `the program ${formatDetail(program)} has no method ${formatDetail(method)}`,
  ProtocolMismatch: withDetail('program', notOnBftMessage),
  NotFound: missing,
  Compacted: compaction,
  FutureRevision: withDetail('revision', (revision) => `the newest revision of this node is ${revision}`),
  LeaseNotFound: withDetail('lease', (id) => `lease ${id} does not exist, or has expired`),
  LeaseExists: withDetail('lease', (id) => `lease ${id} exists already`),
  CapacityMismatch: withDetail('capacity', (capacity) => `others use the semaphore or lock with capacity ${capacity}`),
  UserNotFound: withDetail('name', (name) => `there is no user ${name}`),
  UserExists: withDetail('name', (name) => `there is a user ${name} already`),
  RoleNotFound: withDetail('name', (name) => `there is no role ${name}`),
  RoleExists: withDetail('name', (name) => `there is a role ${name} already`),
  RoleNotGranted: withDetail('name', (name) => `the user does not have the role ${name}`),
  PermissionNotGranted: withDetail('name', (name) => `the role ${name} does not have this permission`),
  PermissionDenied: wrongUser,
}

function describe(code: ErrorCode, details: ErrorDetails): string | undefined {
  return descriptions[code]?.(details)
}

function withDetail(field: string, message: (value: string) => string): Describe {
  return (details) => (details[field] === undefined ? undefined : message(formatDetail(details[field])))
}

function formatDetail(value: Value | undefined): string {
  return quotedIfNeeded(isBytes(value) ? value : String(value))
}

function protectedKey({ reason, program, prefix }: ErrorDetails): string | undefined {
  if (reason !== 'protected') return undefined
  return `only the program ${formatDetail(program)} changes the keys under ${formatDetail(prefix)}: leave them out`
}

function compaction({ compactRevision, shortHistory }: ErrorDetails): string | undefined {
  if (compactRevision === undefined) return undefined
  const why = shortHistory === true ? ', because the range has keys with a short history' : ''
  return `the history before revision ${formatDetail(compactRevision)} is compacted${why}`
}

function exceededLimit({ name, limit }: ErrorDetails): string | undefined {
  if (typeof name !== 'string' || typeof limit !== 'number') return undefined
  const counted = countedByLimit.get(name)
  return counted === undefined
    ? `the limit ${formatDetail(name)} of ${limit} is exceeded`
    : `too many ${counted}: the limit ${name} is ${limit}`
}

function overload({ resource }: ErrorDetails): string | undefined {
  if (resource === 'answer') return 'the answer to the signed frame is full; send the command in another frame'
  if (resource !== 'fuel') return undefined
  return `the member has used up its fuel: spread the load over the members, or ${moreMemberFuel}`
}

function lackOfFuel({ name, limit }: ErrorDetails): string | undefined {
  if (name === 'rareFunctionTypes')
    return 'this member has deployed too many rare function types: deploy through another member, or tomorrow'
  if (name !== 'memberFuel') return undefined
  return `the request needs more than the ${formatDetail(limit)} fuel that a member can have: read less at once, or ${moreMemberFuel}`
}

/** The message of `NoSpace`. `consumers` says what takes the room, which only a node knows. */
export function lackOfSpace(
  { resource, member, limit, used, needed, allowance, flag }: ErrorDetails,
  consumers?: string,
): string | undefined {
  const taken = consumers === undefined ? '' : `. ${consumers}`
  if (resource === 'disk' || resource === 'memory') {
    const what = resource === 'disk' ? 'disk space' : 'memory'
    return `the member ${formatDetail(member)} is short of ${what} and too few others have room, so the cluster takes no new data${taken}: delete data, or give the members more ${what}`
  }
  if (resource !== 'quotaBytes' && resource !== 'quotaKeys') return undefined
  const unit = resource === 'quotaBytes' ? 'bytes' : 'keys'
  const beyond = allowance === undefined ? '' : `, and so is the allowance of ${formatDetail(allowance)} more`
  const cause = `the quota of ${formatDetail(limit)} ${unit} is reached${beyond} (${formatDetail(used)} in use, ${formatDetail(needed)} more needed)`
  const upgrade =
    flag === undefined
      ? ''
      : `switch on flag ${formatDetail(flag)} with "nitrostate member finish-upgrade", so that this method may exceed it, `
  return `${cause}${taken}: ${upgrade}delete data, or raise it with "nitrostate config cluster set quota-${unit}"`
}

function tooLarge(what: string, { name, bytes, limit }: ErrorDetails): string | undefined {
  if (typeof bytes !== 'number' || typeof limit !== 'number') return undefined
  return `the ${typeof name === 'string' ? name : what} has ${bytes} bytes; the limit is ${limit}`
}

function missing(details: ErrorDetails): string | undefined {
  for (const kind of ['key', 'stream', 'group']) {
    const name = details[kind]
    if (isBytes(name)) return `there is no ${kind} ${kind === 'key' ? quotedKey(name) : quoted(name)}`
  }
  return undefined
}

function wrongUser({ user, access, known, lease }: ErrorDetails): string | undefined {
  if (lease !== undefined) return `lease ${formatDetail(lease)} was not granted by a signed command of this user`
  if (user === undefined || access !== undefined) return undefined
  return known === undefined ? `there is no user ${formatDetail(user)}` : 'only root may do this'
}
