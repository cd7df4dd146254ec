/** Signs and submits membership changes of a BFT cluster, as its operator would. */
import { hex } from '../../base/index.ts'
import type { Node } from '../../src/node/index.ts'
import { signChange } from '../../src/replica/index.ts'
import { nodeKeys } from '../../src/storage/index.ts'

export const key = nodeKeys.pair(new Uint8Array(32).fill(7))
export const operator = hex(key.publicKeys.subarray(0, 32))

interface ChangeOptions {
  readonly joining?: readonly Node[]
  readonly leaving?: readonly string[]
  readonly by?: typeof key
}

/** Signs a change with the key `by`, and submits it. */
export async function change(at: Node, { joining = [], leaving = [], by = key }: ChangeOptions): Promise<void> {
  const { clusterId, epoch } = await at.admin.card()
  const cards = await Promise.all(joining.map(async (one) => ({ ...(await one.admin.card()), address: one.address })))
  await at.admin.changeMembers(signChange({ clusterId, epoch, leaving, joining: cards }, (text) => by.sign(text)))
}
