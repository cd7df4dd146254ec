/** A client for the few calls that a copy to etcd needs. It speaks gRPC, because etcd's JSON gateway may be off. */
import { connect } from 'node:http2'
import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2'
import type { SecureContextOptions } from 'node:tls'
import { NitroError, messageOf } from '../../../../../base/index.ts'
import type { Scheduler } from '../../../../../base/index.ts'
import type { EtcdLeaseIds } from '../../../../../execution/format/etcd-lease-codec.ts'
import { frameOf, messageHeadBytes } from '../../../../../net/grpc/index.ts'
import type { Decoded, Encodable } from '../schema/index.ts'
import { codecOf } from '../schema/messages.ts'

const services = { Range: 'KV', Txn: 'KV', LeaseGrant: 'Lease', LeaseRevoke: 'Lease', LeaseKeepAlive: 'Lease' } as const

export interface EtcdClientOptions {
  /** `http://host:port` or `https://host:port`. */
  readonly url: string
  readonly tls?: Pick<SecureContextOptions, 'ca' | 'cert' | 'key'>
  readonly scheduler: Scheduler
  /** The time limit of each call. */
  readonly timeoutMs: number
}

export class EtcdClient {
  private readonly options: EtcdClientOptions
  private readonly leaseIds: EtcdLeaseIds
  private readonly session: ClientHttp2Session
  private failure: unknown

  constructor(options: EtcdClientOptions, leaseIds: EtcdLeaseIds) {
    this.options = options
    this.leaseIds = leaseIds
    this.session = connect(options.url, options.tls).on('error', (error: unknown) => (this.failure = error))
  }

  /**
   * Returns the first answer, once the call has ended. Only `LeaseKeepAlive` takes several requests.
   * Throws `Unavailable` if there is no answer. If etcd refuses, it throws `InvalidArgument` with gRPC's `status`.
   */
  async call<Name extends keyof typeof services>(
    name: Name,
    ...requests: readonly Encodable<`${Name}Request`>[]
  ): Promise<Decoded<`${Name}Response`>> {
    const { url } = this.options
    const codec = codecOf(`${name}Request` as const)
    const frames = Buffer.concat(requests.map((request) => frameOf(codec.encode(request, this.leaseIds))))
    const [headers, body] = await this.exchange(`/etcdserverpb.${services[name]}/${name}`, frames).catch(
      (error: unknown) => {
        const reason = messageOf(this.failure ?? error).trim()
        throw new NitroError('Unavailable', `no answer from etcd at ${url}: ${reason}`, {
          cause: error,
          details: { isEtcdUnreachable: true },
        })
      },
    )
    const status = Number(headers['grpc-status'])
    if (status === 0)
      return codecOf(`${name}Response` as const).decode(
        body.subarray(messageHeadBytes, messageHeadBytes + body.readUInt32BE(1)),
        this.leaseIds,
      )
    const reason = String(headers['grpc-message'] ?? `status ${status}`)
    throw new NitroError('InvalidArgument', `etcd at ${url} refuses: ${reason}`, { details: { status } })
  }

  close(): void {
    this.session.destroy()
  }

  private async exchange(path: string, frames: Uint8Array): Promise<readonly [IncomingHttpHeaders, Buffer]> {
    const { scheduler, timeoutMs } = this.options
    const call = this.session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    })
    const timer = scheduler.after(timeoutMs, () => call.destroy(new Error(`${timeoutMs} ms have passed`)))
    const headers: IncomingHttpHeaders = {}
    for (const event of ['response', 'trailers']) call.on(event, (more: object) => Object.assign(headers, more))
    call.end(frames)
    const body = Buffer.concat((await call.toArray().finally(() => timer.cancel())) as Buffer[])
    if (headers['grpc-status'] === undefined) throw new Error('the call ended without a status of gRPC')
    return [headers, body]
  }
}
