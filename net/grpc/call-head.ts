/** Parses the request headers of a gRPC call: content type, method path and deadline. */
import { timerMsMax } from '../../base/index.ts'
import type { HeaderList } from '../http2/index.ts'
import { RpcError } from './rpc-error.ts'

export interface RpcHead {
  /** `/package.Service/Method`. */
  readonly path: string
  /** Milliseconds until the call's deadline; undefined for none. */
  readonly timeoutMs: number | undefined
}

/** Whether a POST over HTTP/2 is a gRPC call. `application/grpc-web` is another protocol. */
export function isRpc(headers: HeaderList): boolean {
  return /^application\/grpc(?:$|[+;])/i.test(headers.get('content-type') ?? '')
}

/** Reads the head of a call. Throws RpcError. */
export function rpcHeadOf(headers: HeaderList, takesCompressed = false): RpcHead {
  const encoding = headers.get('grpc-encoding')
  if (encoding !== undefined && encoding !== 'identity' && !takesCompressed) {
    const what = JSON.stringify(encoding)
    throw new RpcError('unimplemented', `grpc: Decompressor is not installed for grpc-encoding ${what}`)
  }
  const timeout = headers.get('grpc-timeout')
  const timeoutMs = rpcTimeoutOf(timeout)
  if (timeoutMs === null) throw new RpcError('internal', `malformed grpc-timeout: ${timeout}`)
  return { path: headers.get(':path') ?? '', timeoutMs }
}

const units: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 }

/** The milliseconds of a `grpc-timeout`; undefined if the header is absent, null if it is invalid. */
export function rpcTimeoutOf(value: string | undefined): number | undefined | null {
  if (value === undefined) return undefined
  const [, digits, unit = ''] = /^(\d{1,8})([HMSmun])$/.exec(value) ?? []
  if (digits === undefined) return null
  return Math.min(timerMsMax, Number(digits) * (units[unit] as number))
}
