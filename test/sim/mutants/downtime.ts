/** Mutants (deliberate bugs) of how the time in which a cluster does not run counts for expiring keys. */
import type { TestedMutant } from './mutant.ts'

const part = 'src/replica/raft/downtime.ts'
const tests = (only: string) => ({ file: 'test/node/downtime.test.ts', only })

export const downtime: readonly TestedMutant[] = [
  {
    name: 'downtime-by-one-clock',
    why: 'a leader whose clock is fast ends expiring keys early',
    patches: [{ file: part, find: 'this.lowestWallMs())', replace: 'this.options.clock.wallMs())' }],
    tests: tests('one fast clock'),
  },
  {
    name: 'downtime-at-every-election',
    why: 'the error of a slow clock counts as downtime although the other members have kept running',
    patches: [
      {
        file: 'src/replica/raft/log-clock.ts',
        find: 'if (stampMs > this.leftOutAtMs) this.forgetMissed()',
        replace: '',
      },
    ],
    tests: tests('a slow clock'),
  },
  {
    name: 'commands-before-downtime',
    why: 'the first command after a stop replaces the stamps by which the downtime is measured',
    patches: [{ file: 'src/replica/raft/proposer.ts', find: 'if (this.options.isHeld()) return', replace: '' }],
    tests: tests('a write that waits'),
  },
  {
    name: 'reads-before-the-sweep',
    why: 'the first read after a stop finds a key that has expired',
    patches: [{ file: part, find: 'this.isSweeping = true', replace: '' }],
    tests: tests('the first read'),
  },
  {
    name: 'downtime-ends-locks',
    why: 'a stop ends granted leases, which their owners could not renew',
    patches: [{ file: 'execution/leases/leases.ts', find: "kind === 'ordinary' ? logTime : ", replace: '' }],
    tests: tests('leaves granted leases alone'),
  },
  {
    name: 'downtime-not-stored',
    why: 'a restart gives the earlier downtime back to every expiring key',
    patches: [{ file: 'execution/space/metadata.ts', find: 'section.downtimeMs ?? 0', replace: '0' }],
    tests: tests('each stop counts once'),
  },
]
