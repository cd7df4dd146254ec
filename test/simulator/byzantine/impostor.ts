/** A Byzantine member that dials honest members under the names of others, with the hellos that it has got from those. */
import { fromHex, isNitroError } from '../../../base/index.ts'
import { signedBatchesFlag } from '../../../execution/index.ts'
import type { Encryption, Hello, Link } from '../../../net/index.ts'
import type { Cluster } from '../../../test/simulator/cluster/cluster.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'
import { impersonate, impersonations } from './impersonation.ts'
import type { Impersonation } from './impersonation.ts'

const everyMs = 200
const timeoutMs = 1_000
const withTls: Encryption = { accepts: () => 'never', dials: () => 'never' }

export interface ImpostorPlan extends Pick<Impersonation, 'sign' | 'victim' | 'way'> {
  /** The member that is to be deceived. */
  readonly to: string
  /** Decides only where members take both. */
  readonly prefersTls: boolean
}

export function impostor(byzantine: ByzantineMember): ByzantineBehaviour {
  const { adversary, random } = byzantine
  const hellos = new Map<string, Hello>()
  let nextMs = 0
  return {
    onHello: (hello) => void hellos.set(hello.name, hello),
    onMessage() {
      if (!adversary.isActive || adversary.nowMs < nextMs || hellos.size < 2) return
      nextMs = adversary.nowMs + everyMs
      const victim = random.pick([...hellos.values()])
      byzantine.impersonate({
        victim,
        to: random.pick([...hellos.keys()].filter((name) => name !== victim.name)),
        way: random.pick(impersonations),
        prefersTls: random.chance(0.5),
        sign: (message) => byzantine.signatureOf(() => message),
      })
    },
  }
}

/** Carries a plan out, and tells the checkers if an honest member has fallen for it. */
export async function dialAsImpostor(
  cluster: Cluster,
  scheduler: Impersonation['scheduler'],
  plan: ImpostorPlan,
): Promise<void> {
  const { prefersTls, to, victim, way } = plan
  const isEncrypted = cluster.tls === 'on' || (cluster.tls === 'both' && prefersTls)
  const transport = cluster.network.transport('impostor', isEncrypted ? withTls : undefined)
  const dial = (name: string): Promise<Link> => transport.dial(cluster.member(name).address, { timeoutMs })
  try {
    const link = await dial(to)
    // Nothing is promised before the flag.
    const hasFlag = cluster.node(to)?.status().active.includes(`flag ${signedBatchesFlag}`) === true
    if (!hasFlag || !cluster.names.includes(to)) return link.close()
    // A hello from the time of the founding names no cluster.
    const claim = { ...victim, clusterId: fromHex(cluster.node(to)?.status().clusterId ?? '') ?? victim.clusterId }
    const outcome = await impersonate({ ...plan, victim: claim, link, scheduler, dialVictim: () => dial(victim.name) })
    if (typeof outcome === 'number')
      cluster.checkers.acted(to, { kind: 'misaddressed', peer: victim.name, frame: outcome, way })
  } catch (error) {
    if (!isNitroError(error)) throw error
  }
}
