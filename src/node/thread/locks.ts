/**
 * Lets the application's thread hold the lock of the data directory. LevelDB releases a file lock when it refuses a
 * second opener of the same process, and its adapter can prevent that attempt only within one thread.
 */
import type { Kv, KvFactory } from '../../../base/index.ts'
import { levelFactory, lockName } from '../../disk/index.ts'
import type { ApplicationEnd, NodeEnd } from './protocol.ts'

/** The databases of the node's thread. A lock's database is never read or written, only closed. */
export function delegatingLocks(channel: NodeEnd): KvFactory {
  return {
    async open(path, options) {
      if (!path.endsWith(`/${lockName}`)) return levelFactory.open(path, options)
      await channel.call('lock', path, options.create)
      return { close: () => channel.call('unlock', path) } as Kv
    },
  }
}

/** Takes locks for the node's thread. Returns the function that releases those which it leaves behind. */
export function holdLocks(channel: ApplicationEnd): () => Promise<unknown> {
  const locks = new Map<string, Promise<Kv>>()
  const unlock = async (path: string): Promise<void> => {
    await (await locks.get(path))?.close()
    locks.delete(path)
  }
  channel.handle({
    unlock,
    async lock(path, create) {
      const opening = levelFactory.open(path, { create })
      locks.set(path, opening)
      await opening
    },
  })
  return () => Promise.allSettled([...locks.keys()].map(unlock))
}
