/** Copies a disk in memory with its state databases, which an image of its files lacks. */
import { MemoryFiles, MemoryKvFactory } from '../../src/disk/index.ts'

/** The copy is that of one instant, like the snapshot of a volume, so the original may be in use. */
export async function copyDisk(original: MemoryFiles): Promise<MemoryFiles> {
  const image = original.image()
  const databases = [...image.keys()].flatMap((path) => {
    const store = original.attached(path) as { records?: ReadonlyMap<string, Uint8Array> } | undefined
    return store?.records === undefined ? [] : [{ path, records: [...store.records] }]
  })
  const copy = new MemoryFiles({ image })
  for (const { path, records } of databases) {
    const kv = await new MemoryKvFactory(copy).open(path.replace(/\/CURRENT$/, ''), { create: true })
    const changes = records.map(([key, value]) => ({ key: Buffer.from(key, 'latin1'), value }))
    await kv.batch(changes, { sync: true })
    await kv.close()
  }
  return copy
}
