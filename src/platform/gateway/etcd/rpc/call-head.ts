/** Reads the deadline, token and leader requirement from the headers of an etcd call, in gRPC or JSON. */
import type { IncomingHttpHeaders } from 'node:http'
import type { HeaderList } from '../../../../../net/http2/index.ts'
import { RpcError, rpcHeadOf, rpcTimeoutOf } from '../../../../../net/grpc/index.ts'
import type { RpcHead } from '../../../../../net/grpc/index.ts'

export interface CallHead extends RpcHead {
  readonly token: string | undefined
  /** Whether the caller wants an answer only from a node that knows a leader. */
  readonly wantsLeader: boolean
}

/** Reads the head of a gRPC call. Throws RpcError. */
export function headOf(headers: HeaderList): CallHead {
  return {
    ...rpcHeadOf(headers),
    token: headers.get('token') ?? bare(headers.get('authorization')),
    wantsLeader: headers.get('hasleader') === 'true',
  }
}

/** Reads the head of a call in the JSON form. Metadata comes as `Grpc-Metadata-NAME`, as in other gRPC gateways. Throws RpcError. */
export function jsonHeadOf(path: string, headers: IncomingHttpHeaders): CallHead {
  const timeout = first(headers['grpc-timeout'])
  const timeoutMs = rpcTimeoutOf(timeout)
  if (timeoutMs === null) throw new RpcError('invalidArgument', `invalid grpc-timeout: ${timeout}`)
  return {
    path,
    timeoutMs,
    token:
      first(headers['grpc-metadata-token']) ??
      first(headers['token']) ??
      bare(first(headers['grpc-metadata-authorization']) ?? headers.authorization),
    wantsLeader: headers['grpc-metadata-hasleader'] === 'true',
  }
}

function first(value: string | readonly string[] | undefined): string | undefined {
  return typeof value === 'object' ? value[0] : value
}

/** The token of an `authorization` header, without the scheme that may precede it (RFC 6750, section 2.1). */
function bare(value: string | undefined): string | undefined {
  return value?.replace(/^Bearer +/i, '')
}
