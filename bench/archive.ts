/**
 * Compares the puts of an embedded node with and without continuous backup. The aim is a ratio of 0.9.
 *
 *   npm run bench -- archive [--rounds 3] [--seconds 4] [--writers 64,1000] [--encrypt-to KEY]
 *
 * Fresh nodes of the two kinds take turns. Changes are saved every second, and shipping only counts their bytes. The one node
 * both serves and archives, whereas a cluster leaves the archive to a follower.
 */
import { stat } from 'node:fs/promises'
import { openNode } from '../src/index.ts'
import { withDirectory } from './harness/directory.ts'
import { putsPerSecond } from './harness/puts.ts'
import { median, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'

const { values } = scriptArgs('bench/archive.ts', {
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '4' },
    writers: { type: 'string', default: '64,1000' },
    'encrypt-to': { type: 'string', multiple: true },
  },
})

for (const writers of values.writers.split(',').map(Number)) {
  const without: number[] = []
  const archived: number[] = []
  for (let round = 0; round < Number(values.rounds); round++) {
    without.push(await withDirectory((directory) => measure(directory, writers, false)))
    archived.push(await withDirectory((directory) => measure(directory, writers, true)))
  }
  const ratio = (median(archived) / median(without)).toFixed(2)
  process.stdout.write(
    `- ${writers} at a time: without the archive ${spread(without)}, with it ${spread(archived)} puts/s; ratio ${ratio}\n`,
  )
}

async function measure(directory: string, writers: number, isArchived: boolean): Promise<number> {
  let shippedBytes = 0
  const ship = async (file: string): Promise<void> => {
    const { size } = await stat(file)
    shippedBytes += size
  }
  const backup = { dir: `${directory}/backups`, continuousMs: 1_000, encryptTo: values['encrypt-to'], ship }
  const node = await openNode({ dataDir: `${directory}/data`, ...(isArchived && { backup }) })
  try {
    // This warms the compiler up, and lasts until the first backup has ended.
    do await putsPerSecond(node.store, writers, 1)
    while (isArchived && (node.status().backup?.last ?? node.status().backup?.failure) === undefined)
    shippedBytes = 0
    const rate = await putsPerSecond(node.store, writers, Number(values.seconds))
    const failure = node.status().backup?.failure?.reason ?? (shippedBytes === 0 ? 'nothing was shipped' : undefined)
    if (isArchived && failure !== undefined) throw new Error(`the archive was not written: ${failure}`)
    return rate
  } finally {
    await node.close()
  }
}
