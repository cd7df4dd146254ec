/** The programs of the nodes in worker threads. A message on the channel `faults` makes the thread fail. */
import { BroadcastChannel } from 'node:worker_threads'
import { ProgramError, defineProgram } from '../../../execution/index.ts'

const faults = new BroadcastChannel('faults')
faults.addEventListener('message', ({ data }) => {
  const kept = []
  if (data === 'memory') for (;;) kept.push(Array.from({ length: 10_000 }, () => ({})))
  if (data === 'exit') process.exit(3)
  throw new Error('a fault in the thread')
})

export default [
  defineProgram({
    name: 'sample',
    version: 1,
    methods: {
      double: (_, value: number) => 2 * value,
      refuse() {
        throw new ProgramError('Refused', { why: 'always' })
      },
      dice: () => Math.random(),
      say: (_, text: string) => console.log(text),
    },
    queries: {
      endless() {
        for (;;);
      },
    },
  }),
] as const
