/**
 * The worker of `npm run bench -- programs`: opens a node of the build in the first argument, with its data in the second,
 * and calls a counter on request.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Nitrostate from '../../src/index.ts'

export type Request =
  | { readonly kind: 'measure'; readonly callers: number; readonly ms: number }
  | { readonly kind: 'close' }
export type Reply =
  | { readonly kind: 'ready' }
  | { readonly kind: 'closed' }
  | { readonly kind: 'measured'; readonly perSecond: number }

const [root = '', dataDir = ''] = process.argv.slice(2)
const { defineProgram, openNode } = (await import(
  pathToFileURL(join(root, 'dist/src/index.js')).href
)) as typeof Nitrostate

const decoder = new TextDecoder()
const counters = defineProgram({
  name: 'counters',
  version: 1,
  methods: {
    add(tx, { key, by }: { readonly key: string; readonly by: number }) {
      const count = Number(decoder.decode(tx.get(key))) + by
      tx.put(key, String(count))
      return count
    },
  },
})
const node = await openNode({ dataDir, programs: [counters] })

async function callsPerSecond(callers: number, ms: number): Promise<number> {
  const startMs = performance.now()
  let calls = 0
  const keepCalling = async (key: string): Promise<void> => {
    for (; performance.now() - startMs < ms; calls++) await node.programs.counters.add({ key, by: 1 })
  }
  await Promise.all(Array.from({ length: callers }, (_, at) => keepCalling(`counter/${at}`)))
  return (1000 * calls) / (performance.now() - startMs)
}

async function answer(request: Request): Promise<Reply> {
  if (request.kind === 'measure')
    return { kind: 'measured', perSecond: await callsPerSecond(request.callers, request.ms) }
  await node.close()
  return { kind: 'closed' }
}

process.on('message', (request: Request) => void answer(request).then((reply) => process.send?.(reply)))
process.on('disconnect', () => process.exit())
await node.ready()
process.send?.({ kind: 'ready' })
