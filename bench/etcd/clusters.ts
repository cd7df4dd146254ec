/** Wraps a cluster that serves the etcd API, either etcd or NitroState, as a subject of the etcd comparison. */
import type { EtcdTarget } from '../cluster/etcd.ts'
import { openGrpc } from './grpc.ts'
import type { Subject } from './measure.ts'

/** A cluster and its leader's address. */
export interface Cluster {
  readonly target: EtcdTarget
  readonly leaderAddress: () => Promise<string>
}

/** Finds the leader's address by its name. */
export function clusterOf(target: EtcdTarget): Cluster {
  const { members, addresses } = target
  const leaderAddress = async (): Promise<string> => {
    const leader = await target.leader()
    return addresses[members.findIndex(({ name }) => name === leader)] as string
  }
  return { target, leaderAddress }
}

/** A subject that connects over gRPC to the leader, or to all members if the load specifies that. */
export function grpcSubject(name: string, { target, leaderAddress }: Cluster): Subject {
  return {
    name,
    target,
    open: async (load) => openGrpc(load.members === 'all' ? target.addresses : [await leaderAddress()], load),
  }
}
