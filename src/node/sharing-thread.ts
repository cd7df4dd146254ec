/**
 * Runs the threshold cryptography of draws (the random beacon) in worker threads. Only they load `@noble/curves`.
 *
 * Signing has a low priority. Dealing the key must not wait for it or for a busy application, because the old holders
 * may be about to stop. A thread cannot raise its priority again, so after signing, dealing gets a short-lived second one.
 */
import { NitroError, isBytes, messageOf } from '../../base/index.ts'
import type { Sharing } from '../../base/index.ts'
import { ThreadStartError, TaskThread } from './task-thread.ts'
import type { ThreadOptions, ThreadSpec } from './task-thread.ts'

const work: ThreadSpec = {
  name: 'nitrostate draws',
  does: 'computes draws',
  path: 'draws/worker',
  // A task needs less than a second of CPU, but the thread may have a low priority.
  taskMs: 60_000,
  // Few objects are long-lived here. Without a limit, the young generation alone would take most of the thread's memory
  // budget.
  resourceLimits: { maxYoungGenerationSizeMb: 6, maxOldGenerationSizeMb: 48 },
}

/** Each thread starts at its first use. After `close`, all methods reject with `Closed`. */
export function threadSharing(options: ThreadOptions): Sharing {
  const first = new TaskThread(work, options)
  const second = new TaskThread({ ...work, idleMs: 30_000 }, options)
  let hasSigned = false
  async function run<Answer>(purpose: 'dealing' | 'signing', step: keyof Sharing, task: object): Promise<Answer> {
    const isSigning = purpose === 'signing'
    hasSigned ||= isSigning
    const thread = hasSigned && !isSigning ? second : first
    const own = copyOf(task)
    try {
      return await thread.run(() => [[step, own, isSigning]])
    } catch (error) {
      if (error instanceof NitroError && error.code === 'Internal') {
        options.logger.warn({ step, reason: messageOf(error) }, 'a step of a draw failed')
      }
      throw error
    }
  }
  return {
    open: () => first.open().then(() => undefined, reasonOf),
    deal: (task) => run('dealing', 'deal', task),
    judge: (task) => run('dealing', 'judge', task),
    join: (task) => run('dealing', 'join', task),
    parts: (task) => run('signing', 'parts', task),
    combine: (task) => run('signing', 'combine', task),
    verify: (task) => run('signing', 'verify', task),
    close() {
      first.close()
      second.close()
    },
  }
}

function reasonOf(error: unknown): string {
  if (!(error instanceof ThreadStartError)) throw error
  return error.message.split('\n')[0] as string
}

/**
 * Deep-copies a task. Its byte arrays are often views, and posting a view would clone the whole underlying frame or
 * entry.
 */
function copyOf(value: unknown): unknown {
  if (isBytes(value)) return new Uint8Array(value)
  if (Array.isArray(value)) return value.map(copyOf)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, copyOf(field)]))
}
