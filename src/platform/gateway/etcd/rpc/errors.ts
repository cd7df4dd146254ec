/**
 * Maps NitroState errors to etcd's status codes and messages. etcd clients distinguish errors by code and text, so both
 * are part of the interface.
 */
import { isError, isNitroError, messageOf } from '../../../../../base/index.ts'
import type { ErrorCode, Logger, NitroError } from '../../../../../base/index.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'
import type { RpcCode } from '../../../../../net/grpc/index.ts'

type Row = readonly [code: RpcCode, text: string]

/** etcd's errors, by our internal names. */
const refusals = {
  emptyKey: ['invalidArgument', 'etcdserver: key is not provided'],
  keyNotFound: ['invalidArgument', 'etcdserver: key not found'],
  valueProvided: ['invalidArgument', 'etcdserver: value is provided'],
  leaseProvided: ['invalidArgument', 'etcdserver: lease is provided'],
  tooManyOps: ['invalidArgument', 'etcdserver: too many operations in txn request'],
  duplicateKey: ['invalidArgument', 'etcdserver: duplicate key given in txn request'],
  invalidSort: ['invalidArgument', 'etcdserver: invalid sort option'],
  compacted: ['outOfRange', 'etcdserver: mvcc: required revision has been compacted'],
  futureRevision: ['outOfRange', 'etcdserver: mvcc: required revision is a future revision'],
  leaseNotFound: ['notFound', 'etcdserver: requested lease not found'],
  leaseExists: ['failedPrecondition', 'etcdserver: lease already exists'],
  leaseTtlTooLarge: ['outOfRange', 'etcdserver: too large lease TTL'],
  memberExists: ['failedPrecondition', 'etcdserver: member ID already exist'],
  peerUrlExists: ['failedPrecondition', 'etcdserver: Peer URLs already exists'],
  notEnoughStarted: ['failedPrecondition', 'etcdserver: re-configuration failed due to not enough started members'],
  badMemberUrls: ['invalidArgument', 'etcdserver: given member URLs are invalid'],
  memberNotFound: ['notFound', 'etcdserver: member not found'],
  notLearner: ['failedPrecondition', 'etcdserver: can only promote a learner member'],
  learnerNotReady: ['failedPrecondition', 'etcdserver: can only promote a learner member which is in sync with leader'],
  badTransferee: ['failedPrecondition', 'etcdserver: bad leader transferee'],
  requestTooLarge: ['invalidArgument', 'etcdserver: request is too large'],
  tooManyRequests: ['resourceExhausted', 'etcdserver: too many requests'],
  noSpace: ['resourceExhausted', 'etcdserver: mvcc: database space exceeded'],
  noLeader: ['unavailable', 'etcdserver: no leader'],
  notLeader: ['failedPrecondition', 'etcdserver: not leader'],
  leaderChanged: ['unavailable', 'etcdserver: leader changed'],
  stopped: ['unavailable', 'etcdserver: server stopped'],
  timedOut: ['unavailable', 'etcdserver: request timed out'],
  unhealthy: ['unavailable', 'etcdserver: unhealthy cluster'],
  corrupt: ['dataLoss', 'etcdserver: corrupt cluster'],
  rootUserNotFound: ['failedPrecondition', 'etcdserver: root user does not exist'],
  rootRoleNotGranted: ['failedPrecondition', 'etcdserver: root user does not have root role'],
  userExists: ['failedPrecondition', 'etcdserver: user name already exists'],
  userEmpty: ['invalidArgument', 'etcdserver: user name is empty'],
  userNotFound: ['failedPrecondition', 'etcdserver: user name not found'],
  roleExists: ['failedPrecondition', 'etcdserver: role name already exists'],
  roleNotFound: ['failedPrecondition', 'etcdserver: role name not found'],
  roleEmpty: ['invalidArgument', 'etcdserver: role name is empty'],
  authFailed: ['invalidArgument', 'etcdserver: authentication failed, invalid user ID or password'],
  noPasswordUser: ['unknown', 'auth: authentication failed, password was given for no password user'],
  permissionNotGiven: ['invalidArgument', 'etcdserver: permission not given'],
  permissionDenied: ['permissionDenied', 'etcdserver: permission denied'],
  roleNotGranted: ['failedPrecondition', 'etcdserver: role is not granted to the user'],
  permissionNotGranted: ['failedPrecondition', 'etcdserver: permission is not granted to the role'],
  invalidAuthToken: ['unauthenticated', 'etcdserver: invalid auth token'],
  invalidAuthManagement: ['invalidArgument', 'etcdserver: invalid auth management'],
  authOldRevision: ['invalidArgument', 'etcdserver: revision of auth store is old'],
  authNotEnabled: ['failedPrecondition', 'etcdserver: authentication is not enabled'],
  deadline: ['deadlineExceeded', 'context deadline exceeded'],
  canceled: ['cancelled', 'context canceled'],
} as const satisfies Record<string, Row>

export type Refusal = keyof typeof refusals

export function refuse(name: Refusal): RpcError {
  const [code, text] = refusals[name]
  return new RpcError(code, text)
}

const byCode: Partial<Record<ErrorCode, Refusal>> = {
  KeyTooLarge: 'requestTooLarge',
  ValueTooLarge: 'requestTooLarge',
  RequestTooLarge: 'requestTooLarge',
  NotFound: 'keyNotFound',
  Compacted: 'compacted',
  FutureRevision: 'futureRevision',
  LeaseNotFound: 'leaseNotFound',
  LeaseExists: 'leaseExists',
  Unavailable: 'timedOut',
  Timeout: 'timedOut',
  Cancelled: 'canceled',
  NotLeader: 'noLeader',
  NotBootstrapped: 'noLeader',
  ProposalDropped: 'leaderChanged',
  Overloaded: 'tooManyRequests',
  NoSpace: 'noSpace',
  SessionEvicted: 'leaderChanged',
  Superseded: 'leaderChanged',
  ConnectionClosed: 'leaderChanged',
  Closed: 'stopped',
  Removed: 'stopped',
  MemberUnknown: 'memberNotFound',
  MemberExists: 'memberExists',
  MembershipChangePending: 'timedOut',
  LearnerNotReady: 'learnerNotReady',
  UnsafeMembershipChange: 'notEnoughStarted',
  RootUserNotFound: 'rootUserNotFound',
  RootRoleNotGranted: 'rootRoleNotGranted',
  UserExists: 'userExists',
  UserEmpty: 'userEmpty',
  UserNotFound: 'userNotFound',
  RoleExists: 'roleExists',
  RoleNotFound: 'roleNotFound',
  RoleEmpty: 'roleEmpty',
  AuthFailed: 'authFailed',
  NoPasswordUser: 'noPasswordUser',
  PermissionNotGiven: 'permissionNotGiven',
  PermissionDenied: 'permissionDenied',
  SignatureRequired: 'permissionDenied',
  RoleNotGranted: 'roleNotGranted',
  PermissionNotGranted: 'permissionNotGranted',
  AuthNotEnabled: 'authNotEnabled',
  InvalidAuthToken: 'invalidAuthToken',
  InvalidAuthManagement: 'invalidAuthManagement',
  AuthOldRevision: 'authOldRevision',
  StateDamaged: 'corrupt',
  StateDiverged: 'corrupt',
  DataCorrupt: 'corrupt',
}

/** Limits on the whole store or a session. A caller can't avoid them by changing its request. */
const sharedLimits: ReadonlySet<unknown> = new Set([
  'leases',
  'sessions',
  'watches',
  'sessionWindow',
  'sessionAnswerBytes',
])

/** Logs an unexpected error. It is a defect in this code, and the caller can do nothing about it. */
export function logUnexpected(logger: Logger, method: string, error: unknown): void {
  if (error instanceof RpcError || isNitroError(error)) return
  const stack = isError(error) ? error.stack : undefined
  logger.error({ method, reason: messageOf(error), stack }, 'a call of the etcd API failed unexpectedly')
}

/** The error with which a failed call ends. */
export function rpcErrorOf(error: unknown): RpcError {
  if (error instanceof RpcError) return error
  if (!isNitroError(error)) return new RpcError('unknown', messageOf(error))
  // etcd has no such error, and its text for a timeout would hide the cause.
  const last = isNitroError(error.cause) ? error.cause : error
  if (last.details['reason'] === 'secondCluster') return new RpcError('unavailable', `etcdserver: ${last.message}`)
  const name = byCode[error.code]
  if (name !== undefined) return refuse(name)
  if (error.code === 'LimitExceeded') return limitError(error)
  if (error.code === 'InvalidArgument') {
    if (error.details['reason'] === 'duplicateKey') return refuse('duplicateKey')
    return new RpcError('invalidArgument', `etcdserver: ${error.message}`)
  }
  if (error.code === 'CertificateInvalid' || error.code === 'CertificateRevoked') {
    return new RpcError('unauthenticated', `etcdserver: ${error.message}`)
  }
  return new RpcError('internal', `etcdserver: ${error.code}: ${error.message}`)
}

function limitError(error: NitroError): RpcError {
  const name = error.details['name']
  if (name === 'transactionOps' || name === 'transactionDepth') return refuse('tooManyOps')
  if (sharedLimits.has(name)) return refuse('tooManyRequests')
  return new RpcError('invalidArgument', `etcdserver: request is too large: ${error.message}`)
}
