/** The status codes of gRPC calls, and how they are sent. */

export const rpcCodes = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  alreadyExists: 6,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  aborted: 10,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  dataLoss: 15,
  unauthenticated: 16,
} as const

export type RpcCode = keyof typeof rpcCodes

/** The error with which a call ends. */
export class RpcError extends Error {
  readonly code: RpcCode

  constructor(code: RpcCode, message: string) {
    super(message)
    this.name = 'RpcError'
    this.code = code
  }
}

/** An error in the form that gRPC's Go client prints. etcd uses this form for some errors within messages. */
export function formatRpcError({ code, message }: RpcError): string {
  return `rpc error: code = ${rpcCodeName(code)} desc = ${message}`
}

/** The name of a code in gRPC for Go. */
export function rpcCodeName(code: RpcCode): string {
  if (code === 'ok') return 'OK'
  return code === 'cancelled' ? 'Canceled' : `${code.slice(0, 1).toUpperCase()}${code.slice(1)}`
}

/** The HTTP status for each code in the JSON form. */
export const httpStatusOf: Readonly<Record<RpcCode, number>> = {
  ok: 200,
  cancelled: 408,
  unknown: 500,
  invalidArgument: 400,
  deadlineExceeded: 504,
  notFound: 404,
  alreadyExists: 409,
  permissionDenied: 403,
  resourceExhausted: 429,
  failedPrecondition: 400,
  aborted: 409,
  outOfRange: 400,
  unimplemented: 501,
  internal: 500,
  unavailable: 503,
  dataLoss: 500,
  unauthenticated: 401,
}

/**
 * Encodes a message for `grpc-message`: percent-encoded UTF-8, in which printable characters stay as they are. Spaces at the ends are
 * encoded, too, because HTTP/2 drops a field that has them.
 */
export function encodeRpcMessage(message: string): string {
  if (/^(?:[!-$&-~](?:[ -$&-~]*[!-$&-~])?)?$/.test(message)) return message
  const bytes = Buffer.from(message)
  let out = ''
  for (const [at, byte] of bytes.entries()) {
    const isEdge = at === 0 || at === bytes.length - 1
    const plain = byte <= 0x7e && byte >= (isEdge ? 0x21 : 0x20) && byte !== 0x25
    out += plain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
  }
  return out
}
