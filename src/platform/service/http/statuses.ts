/** Maps the errors of service calls to Connect codes, gRPC codes and HTTP statuses. */
import type { ErrorCode, NitroError } from '../../../../base/index.ts'
import type { RpcCode } from '../../../../net/grpc/index.ts'

interface CodeRow {
  /** The name in Connect's errors (https://connectrpc.com/docs/protocol#error-codes). */
  readonly connect: string
  readonly status: number
}

/** Connect's codes, by gRPC's names for them. */
export const connectCodes: Readonly<Record<Exclude<RpcCode, 'ok'>, CodeRow>> = {
  cancelled: { connect: 'canceled', status: 499 },
  unknown: { connect: 'unknown', status: 500 },
  invalidArgument: { connect: 'invalid_argument', status: 400 },
  deadlineExceeded: { connect: 'deadline_exceeded', status: 504 },
  notFound: { connect: 'not_found', status: 404 },
  alreadyExists: { connect: 'already_exists', status: 409 },
  permissionDenied: { connect: 'permission_denied', status: 403 },
  resourceExhausted: { connect: 'resource_exhausted', status: 429 },
  failedPrecondition: { connect: 'failed_precondition', status: 400 },
  aborted: { connect: 'aborted', status: 409 },
  outOfRange: { connect: 'out_of_range', status: 400 },
  unimplemented: { connect: 'unimplemented', status: 501 },
  internal: { connect: 'internal', status: 500 },
  unavailable: { connect: 'unavailable', status: 503 },
  dataLoss: { connect: 'data_loss', status: 500 },
  unauthenticated: { connect: 'unauthenticated', status: 401 },
}

export interface ErrorStatus {
  readonly code: Exclude<RpcCode, 'ok'>
  readonly status: number
}

/** A row without a status has that of its code. */
type Row = readonly [code: Exclude<RpcCode, 'ok'>, status?: number]

/** All other errors are `internal`. */
export const errorStatuses: Readonly<Partial<Record<ErrorCode, Row>>> = {
  InvalidArgument: ['invalidArgument'],
  NotCanonical: ['invalidArgument'],
  KeyTooLarge: ['invalidArgument'],
  ValueTooLarge: ['invalidArgument'],
  NotFound: ['notFound'],
  // gRPC clients expect `unimplemented` for an unknown method, and HTTP clients expect 404.
  ServiceNotFound: ['unimplemented', 404],
  EndpointNotFound: ['unimplemented', 404],
  RequestTooLarge: ['resourceExhausted', 413],
  FrameTooLarge: ['resourceExhausted', 413],
  LimitExceeded: ['resourceExhausted'],
  NoSpace: ['resourceExhausted'],
  Overloaded: ['resourceExhausted'],
  Conflict: ['aborted'],
  UserEmpty: ['unauthenticated'],
  AuthFailed: ['unauthenticated'],
  InvalidAuthToken: ['unauthenticated'],
  CertificateInvalid: ['unauthenticated'],
  CertificateRevoked: ['unauthenticated'],
  PermissionDenied: ['permissionDenied'],
  SignatureRequired: ['permissionDenied'],
  EncryptionRequired: ['failedPrecondition', 426],
  Unavailable: ['unavailable'],
  Closed: ['unavailable'],
  NotLeader: ['unavailable'],
  ProposalDropped: ['unavailable'],
  NotBootstrapped: ['unavailable'],
  ConnectionClosed: ['unavailable', 502],
  Timeout: ['deadlineExceeded'],
  Cancelled: ['cancelled'],
  UnsupportedVersion: ['unimplemented'],
  HandlerFailed: ['internal'],
}

/** Maps the HTTP status of a `ServiceError` to a gRPC code. */
const codesByStatus: Readonly<Record<number, Exclude<RpcCode, 'ok'>>> = {
  400: 'invalidArgument',
  401: 'unauthenticated',
  403: 'permissionDenied',
  404: 'notFound',
  408: 'deadlineExceeded',
  429: 'resourceExhausted',
  499: 'cancelled',
  501: 'unimplemented',
  502: 'unavailable',
  503: 'unavailable',
  504: 'deadlineExceeded',
}

/** The extra fields of a `ServiceError`. */
export interface ServiceErrorFields {
  readonly reason?: string
  readonly status?: number
}

/** The code and status of an error. */
export function errorStatusOf(error: NitroError): ErrorStatus {
  const { status: own } = error as ServiceErrorFields
  if (error.code === 'ServiceError' && own !== undefined) {
    return { code: codesByStatus[own] ?? (own < 500 ? 'failedPrecondition' : 'unknown'), status: own }
  }
  const [code, status] = errorStatuses[error.code] ?? (['internal'] as const)
  return { code, status: status ?? connectCodes[code].status }
}
