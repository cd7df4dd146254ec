/** Changes the members of a virtual BFT cluster, with the operator's signature that BFT requires. */
import type { Admin } from '../../api/index.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { addressOf } from '../cluster/member.ts'

/** Signs a membership change and submits it through `admin`. Rejects if a joining node is not running. */
export async function changeMembers(
  cluster: Cluster,
  admin: Admin,
  { joining = [], leaving = [] }: { readonly joining?: readonly string[]; readonly leaving?: readonly string[] },
): Promise<void> {
  const cards = await Promise.all(
    joining.map(async (name) => {
      const card = await cluster.node(name)?.admin.card()
      if (card === undefined) throw new Error(`${name} does not run`)
      return { ...card, address: addressOf(name) }
    }),
  )
  const { clusterId, epoch } = await admin.card()
  const change = { clusterId, epoch, leaving, joining: cards }
  // The operator asks `leavesEnoughHolders` before it removes a healthy member, and must replace a damaged one in any case.
  await admin.changeMembers(cluster.signChange(change), { timeoutMs: 2_000, force: true })
}

/** Whether 2f + 1 holders of the key of draws stay without this member, as a change without `force` demands. */
export function leavesEnoughHolders({ watched }: Cluster, leaving: string): boolean {
  const { log, thresholdAmong } = watched.draws
  const { schedule, shared } = log.ceremony ?? {}
  if (!shared) return true
  const staying = shared.holders.filter((id) => schedule?.members.includes(id) === true && log.nameOf(id) !== leaving)
  return staying.length >= 2 * thresholdAmong(shared.members.length) - 1
}
