/** Documents in whole clusters under virtual time: merged, folded, compared and watched. */
import { expect, test } from 'vitest'
import { isNitroError, utf8 } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import {
  decodeDocumentState,
  decodeMergeResult,
  documentBounds,
  documentEventOf,
  encodeDocumentKey,
  encodeDocumentRead,
  encodeMergeArgs,
} from '../../execution/index.ts'
import type { DocumentState } from '../../execution/index.ts'
import type { Engine } from '../../src/api/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import type { Cluster } from '../simulator/cluster/cluster.ts'
import { must } from '../crdt/support.ts'

const key = utf8('notes/7')

async function outcome<T>(world: Cluster, promise: Promise<T>, limitMs = 20_000): Promise<T> {
  let done = false
  const settled = promise.finally(() => (done = true))
  settled.catch(() => undefined)
  await world.until(() => done, limitMs)
  expect(done).toBe(true)
  return await settled
}

/** A client that writes one document. */
class Writer {
  readonly doc = new Doc({ replica: 7 })
  private readonly world: Cluster
  private readonly engine: Engine

  constructor(world: Cluster, engine: Engine) {
    this.world = world
    this.engine = engine
  }

  /** Types text and merges it. Waits, as clients do, while the document is held for a fold. */
  async type(text: string): Promise<number> {
    this.doc.text('body').insert(0, text)
    const update = must(this.doc.commit())
    const args = encodeMergeArgs({ key, created: 0, fresh: 0, only: 0, lease: 0, update })
    for (;;) {
      try {
        const answer = await outcome(this.world, this.engine.command('nitro documents', 'merge', args))
        return decodeMergeResult(answer).revision
      } catch (error) {
        if (!isNitroError(error, 'Overloaded')) throw error
        await this.world.run(100)
      }
    }
  }

  async read(): Promise<DocumentState> {
    return decodeDocumentState(
      await outcome(this.world, this.engine.query('nitro documents', 'read', encodeDocumentRead(key, 0))),
    )
  }

  /** What a new reader sees. */
  async text(): Promise<string> {
    const { base, updates } = await this.read()
    const bytes = base?.document ?? new Uint8Array()
    const doc = bytes.length === 0 ? new Doc({ replica: 8 }) : Doc.decode(bytes, { replica: 8 })
    doc.applyAll(updates.map(({ update }) => update))
    return doc.text('body').toString()
  }
}

async function formed(seed: number): Promise<{ world: Cluster; writer: Writer; engine: Engine }> {
  const world = cluster(3, { seed })
  world.startAll()
  const flag = (name: string): boolean => world.node(name)?.status().active.includes('flag 4') === true
  expect(await world.until(() => world.converged() && world.names.every(flag), 20_000)).toBe(true)
  const { engine } = await outcome(world, world.client('alice').connect())
  return { world, engine, writer: new Writer(world, engine) }
}

test('a document is folded after many updates, also when the leader dies meanwhile, and watches miss nothing', async () => {
  const { world, writer, engine } = await formed(3)
  const seen: number[] = []
  const [start, end] = documentBounds('notes/7').map((bound) => Uint8Array.from(bound, (one) => one.charCodeAt(0)))
  const request = {
    range: { start: start as Uint8Array, end },
    fromRevision: 1,
    puts: true,
    deletes: true,
    emits: false,
  }
  const watch = engine.watch(
    { ...request, previous: false, creditBytes: 1 << 20, progressMs: 0 },
    {
      opened: () => undefined,
      delivered: (delivery) => {
        for (const { revision, events } of delivery.revisions()) {
          if (events.some((event) => documentEventOf(event)?.type === 'merged')) seen.push(revision)
        }
        watch.consumed(delivery.sizeBytes)
      },
      progress: () => undefined,
      ended: (error) => {
        throw error
      },
    },
  )
  const merged: number[] = []
  for (let i = 0; i < 12; i++) merged.push(await writer.type(String.fromCharCode(97 + i).repeat(4_000)))
  const leader = world.names.find((name) => world.node(name)?.status().role === 'leader') ?? ''
  world.crash(leader)
  merged.push(await writer.type('after the leader '))
  await world.run(5_000)
  const { base, updates } = await writer.read()
  expect(base?.document.length).toBeGreaterThan(10_000)
  expect(updates.length).toBeLessThan(12)
  expect(await writer.text()).toBe(writer.doc.text('body').toString())
  expect(seen).toEqual(merged)
  watch.close()
  world.start(leader)
  expect(await world.until(() => world.converged(), 20_000)).toBe(true)
  expect(world.violations.found).toEqual([])
})

test('a hold ends with a fold that has forgotten what was deleted', async () => {
  const { world, writer, engine } = await formed(4)
  await writer.type('the secret')
  writer.doc.text('body').delete(0, 10)
  await writer.type('what stays')
  await outcome(world, engine.command('nitro documents', 'hold', encodeDocumentKey(key)))
  await writer.type('more, ')
  const { base, updates } = await writer.read()
  expect(updates).toHaveLength(1)
  expect(Buffer.from(base?.document ?? []).toString('latin1')).not.toContain('secret')
  expect(await writer.text()).toBe('more, what stays')
  expect(world.violations.found).toEqual([])
})
