/** Mutants (deliberate bugs) of continuous backup and its merge. */
import type { TestedMutant, Tests } from './mutant.ts'

const flusher = 'src/replica/data/flusher.ts'
const [chain, continuous, choice, merge, overlay] = [
  'chain',
  'continuous',
  'archive/choice',
  'archive/merge',
  'archive/overlay',
].map((name) => `src/node/backups/${name}.ts`)
const simulation = { file: 'test/sim/backup/backup.test.ts', only: 'each merge has' }
const testOf = (name: string, only: string): Tests => ({ file: `test/node/backups/${name}.test.ts`, only })

export const backups: readonly TestedMutant[] = [
  {
    name: 'backup-ships-late',
    why: 'losing all disks costs more than two intervals',
    patches: [{ file: chain, find: 'sleep(this.parts.intervalMs)', replace: 'sleep(Infinity)' }],
    tests: simulation,
  },
  {
    name: 'merge-keeps-deleted-records',
    why: 'the merged state is not that of the cluster',
    patches: [
      { file: overlay, find: 'last.set(latin1(key), value)', replace: 'if (value) last.set(latin1(key), value)' },
    ],
    tests: simulation,
  },
  {
    name: 'chain-outlives-its-database',
    why: "batches of a peer's state follow a base with another layout",
    patches: [
      { file: flusher, find: 'subscriber.end()\n    this.subscribers.clear()', replace: 'void subscriber' },
      { file: continuous, find: 'group.flusher.isIntact && ', replace: '' },
    ],
    tests: testOf('continuous', 'a snapshot replaces its state'),
  },
  {
    name: 'chain-outlives-its-secret',
    why: 'a merge has a cluster secret that does not fit its state',
    patches: [{ file: continuous, find: 'group.machine?.trust.authority?.epoch === epoch', replace: 'true' }],
    tests: testOf('files', 'after a rotation'),
  },
  {
    name: 'merge-passes-its-target',
    why: 'the restored state has the mistake',
    patches: [{ file: merge, find: 'beyond < 0 ? undefined : beyond', replace: 'undefined' }],
    tests: testOf('archive', 'come back by the time'),
  },
  {
    name: 'merge-stops-at-a-gap',
    why: 'a missing file gives a shorter restore',
    patches: [{ file: choice, find: 'reachOf(one, target) > chain.end.index', replace: 'false' }],
    tests: testOf('archive', 'never gives a shorter restore'),
  },
  {
    name: 'merge-trusts-the-time-in-names',
    why: 'a changed key and a wrong clock give an older restore',
    patches: [{ file: choice, find: '[first] = newer', replace: 'first = newer.find((one) => one.name > chain.name)' }],
    tests: testOf('choice', 'arbitrary clocks'),
  },
  {
    name: 'merge-stops-at-damage',
    why: 'a damaged file gives a shorter restore',
    patches: [{ file: merge, find: 'if (compareToTarget(point, options) === 0) break', replace: 'if (point) break' }],
    tests: testOf('archive', 'never gives a shorter restore'),
  },
  {
    name: 'unshipped-changes-grow',
    why: 'a command that hangs fills the disk',
    patches: [{ file: chain, find: 'this.unshippedBytes > this.sizes.unshippedBytes', replace: 'false' }],
    tests: testOf('continuous', 'ends at its bound'),
  },
  {
    name: 'idle-chain-ships-bases',
    why: 'an idle cluster ships its whole state again and again',
    patches: [
      { file: continuous, find: 'this.isDue(records.current)', replace: 'clock.monotonicMs() > notBeforeMs + 30_000' },
    ],
    tests: testOf('continuous', 'an idle minute'),
  },
]
