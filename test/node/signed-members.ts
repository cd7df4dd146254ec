/** Signs and submits membership changes of a BFT cluster, as its operator would. */
import { restoreSnapshot } from '../../src/node/index.ts'
import type { Node } from '../../src/node/index.ts'
import { signChange } from '../../src/replica/index.ts'
import { nodeCrypto, saveSnapshotFile } from '../../src/disk/index.ts'
import type { MemoryFiles } from '../../src/disk/index.ts'
import { key } from '../support/operator.ts'
import { withoutClock } from '../support/restoring.ts'
import type { World } from './world.ts'

export { key, operator } from '../support/operator.ts'

interface ChangeOptions {
  readonly joining?: readonly Node[]
  readonly leaving?: readonly string[]
  readonly by?: typeof key
  readonly force?: boolean
}

/** Signs a change with the key `by`, and submits it. */
export async function change(at: Node, { joining = [], leaving = [], by = key, force }: ChangeOptions): Promise<void> {
  const { clusterId, epoch } = await at.admin.card()
  const cards = await Promise.all(joining.map(async (one) => ({ ...(await one.admin.card()), address: one.address })))
  await at.admin.changeMembers(
    signChange({ clusterId, epoch, leaving, joining: cards }, (text) => by.sign(text)),
    { force },
  )
}

/** Restores an empty backup for each name, and leaves out the operator from then on. Only a restore founds such a cluster. */
export async function restoreWithoutOperator(
  world: World,
  names: readonly string[],
  diskOf = (name: string): MemoryFiles => world.disk(name),
): Promise<void> {
  const origin = await world.open('origin', { consensus: 'bft' })
  await origin.ready()
  const chunks = []
  for await (const chunk of origin.admin.snapshot()) chunks.push(chunk.slice())
  await origin.close()
  const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
  for (const name of names) {
    const files = diskOf(name)
    await files.makeDirectory('backups')
    await saveSnapshotFile(files, 'backups/one', chunks, nodeCrypto)
    await restoreSnapshot({
      file: 'backups/one',
      dataDir: 'data',
      name,
      listen: peers[name],
      peers,
      files,
      ...withoutClock,
    })
  }
  world.usual = { consensus: 'bft', operator: undefined }
}
