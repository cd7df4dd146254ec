/** A cluster with continuous backup goes through faults under load, and at last loses all its disks at once. */
import { hashText, replaceFile } from '../../../base/index.ts'
import { backupPlanOf } from '../../../src/node/backups/options.ts'
import { MemoryFiles } from '../../../src/disk/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'

const intervalMs = 1_000
const backup = { dir: 'backups', everyMs: 15_000, keep: 2, continuousMs: intervalMs }
// Virtual time would not wait for the import.
await backupPlanOf(backup, 0)

export async function runWithFaults(seed: number, consensus: 'raft' | 'bft') {
  const lines: string[] = []
  const sizes = { logRetainEntries: 5, logSegmentBytes: 16 << 10 }
  const log = (line: string) => void lines.push(line)
  const world = cluster(consensus === 'bft' ? 4 : 3, { seed, consensus, sizes, scrubIntervalMs: 2_000, log })
  const random = world.random.split('backup')
  const archive = new MemoryFiles()
  await archive.makeDirectory('archive')
  const hashes = new Map<number, string>()
  world.checkers.add({ applied: (_node, { index }, machine) => void hashes.set(index, hashText(machine.stateHash())) })
  let maker = 'n1'
  let failing = 0.1
  for (const name of world.names) {
    const ship = async (path: string) => {
      if (path.includes('.nsc') && !path.includes('00000000') && random.chance(failing)) throw new Error('refused')
      maker = name
      await replaceFile(archive, 'archive', path.split('/')[1], world.member(name).disk.image().get(path).slice())
    }
    world.member(name).backup = { ...backup, ship }
  }
  world.startAll()
  await world.until(() => world.converged() && world.watched.inForce.whole, 10_000)
  const { store, streams, leases } = await world.answer(world.client('c').connect())
  const acknowledged: { readonly atMs: number; readonly revision: number }[] = []
  let events = 0
  const key = () => random.pick('abcdefgh'.split(''))
  const others = [
    () => store.delete(key()),
    () => streams.append('default/s', [{ value: `#${++events}` }]),
    async () => store.put(key(), 'leased', { ttlMs: 1_000 }),
    () => leases.grant(1_000),
    () => store.compact(acknowledged.at(-1)?.revision ?? 1),
  ]
  const load = async (durationMs: number) => {
    for (let ms = 0; ms < durationMs; ms += 250) {
      const put = store.put(key(), 'v'.repeat(random.pick([1, 100, 5_000])))
      const noted = put.then(({ revision }) => acknowledged.push({ atMs: world.time.nowMs, revision }))
      void Promise.allSettled([noted, random.pick(others)()])
      await world.run(250)
    }
  }
  const faults = [
    () => world.crash(maker),
    () => world.crash(world.leader() ?? maker),
    () => world.isolate(maker, 'blackhole'),
    () => world.pause(maker),
    () => world.names.forEach((name) => world.restart(name)),
  ]
  while (faults.length > 0) {
    await load(5_000)
    faults.splice(faults.indexOf(random.pick(faults)), 1)[0]()
    await load(random.pick([3_000, 3_000, 14_000]))
    world.healAll()
  }
  failing = 0
  await load(30_000)
  const promised = acknowledged.filter(({ atMs }) => atMs <= world.time.nowMs - 2 * intervalMs)
  const { flags } = world.node('n1').replica.options
  for (const name of world.names) world.crash(name)
  const promisedRevision = Math.max(...promised.map(({ revision }) => revision))
  return { archive, hashes, promisedRevision, consensus, flags, lines, violations: world.violations.found }
}
