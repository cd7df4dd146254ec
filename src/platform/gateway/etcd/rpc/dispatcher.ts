/** Dispatches each etcd call, from gRPC or JSON, to the handler of its method. */
import { EtcdLeaseIds } from '../../../../../execution/format/etcd-lease-codec.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'
import type { CallWire } from '../../../../../net/grpc/index.ts'
import type { CallHead } from './call-head.ts'
import { refuse, rpcErrorOf } from './errors.ts'
import { LeaderWatch } from './leader-watch.ts'
import { binaryForm, jsonForm } from './message-form.ts'
import type { MessageForm } from './message-form.ts'
import type { Method } from './methods.ts'
import { ServerCall } from './server-call.ts'
import type { CallPorts } from './server-call.ts'

export interface DispatcherOptions extends CallPorts {
  readonly methods: readonly Method[]
  /** Whether the node knows a leader. Calls may require that. */
  readonly hasLeader: () => boolean
  readonly leaseIds: () => EtcdLeaseIds | undefined
  readonly loadLeaseIds: (timeoutMs: number) => Promise<EtcdLeaseIds>
}

/** The services whose messages name leases. The others must answer even on a node that has no state. */
const withLeases = /\.(?:KV|Watch|Lease|Lock|Election)\//

export class Dispatcher {
  /** While the node stops, calls in JSON are refused. Their clients cannot be told in advance to go elsewhere. */
  isDraining = false
  private readonly options: DispatcherOptions
  private readonly methods: ReadonlyMap<string, Method>
  private readonly services: ReadonlySet<string>
  private readonly leaderWatch: LeaderWatch

  constructor(options: DispatcherOptions) {
    this.options = options
    this.methods = new Map(options.methods.map((method) => [method.path, method]))
    this.services = new Set(options.methods.map(({ path }) => path.split('/', 2)[1] ?? ''))
    this.leaderWatch = new LeaderWatch(options)
  }

  /** Begins a gRPC call. A call that can't begin is ended with the reason. */
  readonly take = (wire: CallWire, head: CallHead, peer: object): void => this.begin(wire, binaryForm, head, peer)

  takeJson(wire: CallWire<string, string>, head: CallHead, peer: object): void {
    this.begin(wire, jsonForm, head, peer)
  }

  private begin<In, Out>(wire: CallWire<In, Out>, form: MessageForm<In, Out>, head: CallHead, peer: object): void {
    try {
      const method = this.methodOf(head.path)
      if (this.isDraining && form.isJson) throw refuse('stopped')
      const isStream = method.handler.kind !== 'unary'
      // etcd clients abandon a watch on this error, so streams are not refused here. They survive an election or a
      // node's startup.
      if (head.wantsLeader && !isStream && !this.options.hasLeader()) throw refuse('noLeader')
      const call = new ServerCall(wire, form, method, head, peer, this.options)
      if (head.wantsLeader && isStream) this.leaderWatch.add(call)
      const leaseIds = this.options.leaseIds() ?? (withLeases.test(method.path) ? undefined : EtcdLeaseIds.none)
      if (leaseIds !== undefined) return call.run(leaseIds)
      this.options
        .loadLeaseIds(call.timeoutMs)
        .then((loaded) => call.run(loaded))
        .catch((error: unknown) => call.broken(error))
    } catch (error) {
      wire.finish(rpcErrorOf(error))
    }
  }

  /** Stops the leader checks of streams. It does not end any call. */
  close(): void {
    this.leaderWatch.close()
  }

  private methodOf(path: string): Method {
    const method = this.methods.get(path)
    if (method !== undefined) return method
    const [, service = '', name = ''] = path.split('/')
    const known = this.services.has(service)
    throw new RpcError(
      'unimplemented',
      known ? `unknown method ${name} for service ${service}` : `unknown service ${service}`,
    )
  }
}
