/** The faults of the gray phase. Each lasts until the phase ends, and leaves a healthy quorum that all clients can reach. */
import type { LastingFaultKind } from '../coverage-table/gray-rows.ts'
import type { FaultContext } from './fault.ts'
import { blackhole, silence } from './gray.ts'
import { fillDisk, reserveMs } from './space.ts'

interface LastingFault {
  /** Whether the fault can take a member out of the quorum, so that the cluster must have one to spare. */
  readonly costsMember: boolean
  readonly inject: (context: FaultContext) => unknown
}

const peersOf = ({ cluster, name }: FaultContext): string[] =>
  [...cluster.names, ...cluster.liars].filter((one) => one !== name)

/** A member dies and look-ups of its name hang. When those have piled up, all other links have to be dialed again. */
function hungLookup({ cluster, name, after }: FaultContext): void {
  cluster.nameServer.hang(name)
  cluster.crash(name)
  after(2_500, () => {
    for (const member of cluster.names) for (const host of cluster.hosts()) cluster.network.cut(member, host)
  })
}

export const lastingFaults: Readonly<Record<LastingFaultKind, LastingFault>> = {
  'hung disk': {
    costsMember: true,
    inject: ({ cluster, name, random }) => cluster.hangDisk(name, random.pick(['all', 'syncs'])),
  },
  'frozen process': { costsMember: true, inject: ({ cluster, name }) => cluster.pause(name) },
  'member cut off': { costsMember: true, inject: (context) => blackhole(context, context.cluster.hosts()) },
  'member cut off from peers': { costsMember: true, inject: (context) => blackhole(context, peersOf(context)) },
  'pair cut off': {
    costsMember: true,
    inject: (context) => blackhole(context, [context.random.pick(peersOf(context))]),
  },
  'silent peer links': {
    costsMember: false,
    inject(context) {
      const names = context.random.pick([[context.name], context.cluster.names])
      for (const name of names) silence({ ...context, name }, context.cluster.names)
    },
  },
  'clients cut off': { costsMember: true, inject: (context) => blackhole(context, context.cluster.clientNames) },
  'silent client links': { costsMember: false, inject: (context) => silence(context, context.cluster.clientNames) },
  'hung look-up': { costsMember: true, inject: hungLookup },
  'disk fills': { costsMember: true, inject: (context) => fillDisk(context, context.name, reserveMs) },
  'all disks fill': {
    costsMember: false,
    inject(context) {
      for (const name of context.cluster.names) fillDisk(context, name, reserveMs)
    },
  },
}
