/**
 * Compares the puts of an embedded node in a worker thread with those of a node on the main thread. The aim is a ratio of 0.7.
 *
 *   npm run bench -- thread [--rounds 3] [--seconds 1] [--writers 1,64,1000]
 *
 * The two kinds of node take turns, so that both meet the same load of the machine.
 */
import { openNode } from '../src/index.ts'
import type { NodeOptions } from '../src/index.ts'
import { withDirectory } from './harness/directory.ts'
import { putsPerSecond } from './harness/puts.ts'
import { median, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'

const { values } = scriptArgs('bench/thread.ts', {
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '1' },
    writers: { type: 'string', default: '1,64,1000' },
  },
})
const seconds = Number(values.seconds)

await compare('in memory', () => ({}))
await withDirectory((directory) => compare('on disk', (name) => ({ dataDir: `${directory}/${name}` })))

async function compare(where: string, optionsOf: (name: string) => NodeOptions): Promise<void> {
  const main = await openNode(optionsOf('main'))
  const worker = await openNode({ ...optionsOf('worker'), thread: true })
  for (const writers of values.writers.split(',').map(Number)) {
    // This round warms the compiler up.
    for (const { store } of [main, worker]) await putsPerSecond(store, writers, seconds)
    const onMain: number[] = []
    const inWorker: number[] = []
    for (let round = 0; round < Number(values.rounds); round++) {
      onMain.push(await putsPerSecond(main.store, writers, seconds))
      inWorker.push(await putsPerSecond(worker.store, writers, seconds))
    }
    const ratio = (median(inWorker) / median(onMain)).toFixed(2)
    process.stdout.write(
      `- ${where}, ${writers} at a time: main thread ${spread(onMain)}, worker ${spread(inWorker)} puts/s; ratio ${ratio}\n`,
    )
  }
  await Promise.all([main.close(), worker.close()])
}
