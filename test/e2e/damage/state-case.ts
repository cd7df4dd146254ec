/** Tests damage to a node's state database: the node must repair it in place and keep its membership. */
import { expect } from '../harness/index.ts'
import { damageFile, databases, pathOf } from './files.ts'
import type { Lane } from './lane.ts'
import { damageTable } from './level-table.ts'
import type { Case, Outcome } from './table.ts'

/** How many starts the node may need. LevelDB may crash the process once on a damaged table. */
const startsMax = 2

/** Runs one case against `victim` and leaves the cluster healthy. */
export async function runStateCase(lane: Lane, { target, damage, outcome }: Case, victim: string): Promise<string> {
  const { cluster } = lane
  const before = await cluster.status(victim)
  await lane.restart(victim)
  const client = await cluster.client()
  // LevelDB drops a whole damaged 32 KiB block of its log, so the log must be longer for any records to remain.
  await lane.write(client, target === 'state .log' ? 500 : 30)
  await client.close()
  await cluster.server(victim).stop()
  if (target === 'half-received snapshot') await dieWhileReceiving(lane, victim)
  const path = pathOf(target, cluster.at(victim).dataDir)
  const done = target === 'state .ldb' ? await damageTable(path, damage) : damageFile(path, damage)
  const reading = lane.readAlong(victim)
  const starts = await startWithRetries(lane, victim)
  const records = await reading.stop()
  const found = outcomeOf(lane, victim)
  // A state that has only killed its starts may be intact, and is never removed for a rebuild.
  const isSetAside = outcome === 'rebuilt' && cluster.server(victim).stderr.includes('starts in a row died')
  const expected = isSetAside ? 'fetched' : outcome
  expect(found === expected, () => `${done}: ${found} instead of ${expected}\n${cluster.server(victim).tail()}`)
  await lane.verifyAll()
  const after = await cluster.status(victim)
  expect(before?.id === after?.id && before?.incarnation === after?.incarnation, 'it is another member now')
  const left = databases(cluster.at(victim).dataDir)
  expect(left.length === 1, `leftovers: ${left.join(', ')}`)
  return `${done}${starts > 1 ? `; LevelDB ended the process, ${starts} starts` : ''}; ${records} records read meanwhile`
}

async function startWithRetries(lane: Lane, victim: string): Promise<number> {
  const { cluster } = lane
  for (let starts = 1; ; starts++) {
    const server = cluster.start(victim)
    const end = await Promise.race([server.ended, cluster.whole([...lane.others(victim), victim])])
    if (typeof end === 'string') return starts
    const bySignal = end.signal !== null || (end.code ?? 0) > 128
    expect(bySignal && starts < startsMax, () => `${victim} ended: ${JSON.stringify(end)}\n${server.tail()}`)
  }
}

function outcomeOf(lane: Lane, victim: string): Outcome {
  const { stderr } = lane.cluster.server(victim)
  if (stderr.includes('fetching the state from a peer')) return 'fetched'
  return stderr.includes('rebuilding the state from the log') ? 'rebuilt' : 'replayed'
}

/** Makes the node need a snapshot, and kills it while it receives one. */
async function dieWhileReceiving(lane: Lane, victim: string): Promise<void> {
  const { cluster } = lane
  const { dataDir } = cluster.at(victim)
  damageFile(pathOf('state CURRENT', dataDir), 'remove')
  cluster.start(victim, { environment: { NITROSTATE_FAILPOINT: 'state:before-replacement-write:crash:2' } })
  const exit = await cluster.server(victim).end()
  expect(exit.signal === 'SIGKILL', () => `${JSON.stringify(exit)}\n${cluster.server(victim).tail()}`)
  const found = databases(dataDir)
  // Several transfers have begun if the sender changed meanwhile.
  expect(found.length > 1, `databases: ${found.join(', ')}`)
}
