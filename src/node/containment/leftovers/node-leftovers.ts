/** Describes the work that the calls of one node leave behind: its limit, and what the node saves and says if it is endless. */
import { writeSync } from 'node:fs'
import { messageOf } from '../../../../base/index.ts'
import type { Logger } from '../../../../base/index.ts'
import type { GuardedCall } from '../../../../execution/index.ts'
import type { Leftover } from './leftover-watch.ts'
import { SavedCalls } from './saved-calls.ts'
import type { KeptCall } from './saved-calls.ts'

export class NodeLeftovers {
  readonly saved: SavedCalls | undefined
  private readonly limitMs: number
  private readonly logger: Logger
  /** What the operator is to do when the process has ended. */
  private readonly restart: string

  constructor(
    dataDir: string | undefined,
    limitMs: number,
    logger: Logger,
    restart = 'stop the caller, and start this node again',
  ) {
    this.restart = restart
    this.saved = dataDir === undefined ? undefined : new SavedCalls(dataDir, limitMs, logger)
    this.limitMs = limitMs
    this.logger = logger
  }

  /** The leftover of the call that is ending, or undefined if there is no limit. */
  of({ program, method, times: { index } }: GuardedCall, isQuery: boolean): Leftover | undefined {
    const { limitMs, logger } = this
    if (limitMs === 0) return undefined
    const name = `${program}.${method}`
    const kept = isQuery ? undefined : this.saved?.keep(name, index)
    const exceeded: Leftover['exceeded'] = (limit) => {
      const advice = this.save(kept)
      const message = 'a promise or callback that a program left behind does not end'
      try {
        logger.error({ program, method, index, limit, limitMs, advice }, message)
      } finally {
        // The logger may be silent, or may need the event loop.
        writeSync(2, `nitrostate: ${message} (${name}, entry ${index}, limit of ${limit}): ${advice}\n`)
      }
    }
    return { name, limitMs, exceeded }
  }

  /** Returns the advice for the operator. */
  private save(call: KeptCall | undefined): string {
    const { restart } = this
    if (call === undefined) return restart
    try {
      this.saved?.save(call)
      return `${restart}; it will not run this call again`
    } catch (error) {
      return `the call was not saved (${messageOf(error)}); make the data directory writable, ${restart}`
    }
  }
}
