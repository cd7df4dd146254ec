/** Stores values that are to be erased, and searches the bytes of backups for them. */
import { onTestFinished } from 'vitest'
import { concatBytes, latin1 } from '../../../base/index.ts'
import { World } from '../world.ts'

export const kinds = 'block collection document job live name program record session tail title value'.split(' ')
export function secretsIn(bytes) {
  const text = latin1(bytes)
  return kinds.filter((kind) => text.includes(`SECRET-${kind}`))
}
/** An erasure takes many steps with these. */
export const small = { valueFileBytes: 64 << 10, logRetainEntries: 2, logSegmentBytes: 16 << 10 }

export async function backupOf({ admin }, options = {}) {
  const chunks = []
  for await (const chunk of admin.snapshot(options)) chunks.push(chunk.slice())
  return concatBytes(chunks)
}

/** The secret lies behind live data, so no ordinary rewrite reaches it. */
export async function fill({ store }, count = 10) {
  for (let at = 0; at < count; at++) await store.put(`k${at}`, new Uint8Array(100_000))
  await store.put('SECRET-name', 'SECRET-value')
}

export const erase = async ({ store }) => store.compact((await store.delete('SECRET-name')).revision, { erase: true })

export async function single(options = {}) {
  const world = new World(20)
  const node = await world.open('a', options)
  onTestFinished(() => node.close().then(() => world.stop()))
  await node.ready()
  return { world, node }
}
