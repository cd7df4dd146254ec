/**
 * Verifies the passwords of users who came from etcd, which hashes them with bcrypt. Node has no bcrypt of its own, so
 * it runs in a worker thread, or in slices on the node's thread where no worker can be started.
 */
import { NitroError, silentLogger } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import { TaskThread, ThreadStartError } from '../task-thread.ts'
import type { ThreadSpec } from '../task-thread.ts'

const work: ThreadSpec = {
  name: 'nitrostate passwords',
  does: 'verifies passwords',
  path: 'node/auth/bcrypt-worker',
  taskMs: 60_000,
  resourceLimits: {},
}

/** A cost from 4 to 16. etcd's default is 10, and each step doubles the time. */
const affordableHash = /^\$2[aby]\$(?:0[4-9]|1[0-6])\$[./A-Za-z0-9]{53}$/

/** Throws `UnsupportedFormat`. */
export async function matchesBcrypt(password: string, hash: string, scheduler: Scheduler): Promise<boolean> {
  if (!affordableHash.test(hash)) {
    throw new NitroError('UnsupportedFormat', 'this password from etcd cannot be verified: root must set another')
  }
  const thread = new TaskThread(work, { scheduler, logger: silentLogger })
  try {
    return await thread.run(() => [[password, hash]])
  } catch (error) {
    if (!(error instanceof ThreadStartError)) throw error
    const { compare } = await import('bcryptjs')
    return await compare(password, hash)
  } finally {
    thread.close()
  }
}
