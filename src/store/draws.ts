/**
 * Implements draws (the random beacon) on top of an `Engine`: commits the name to the log, and then queries a node
 * until its threshold signature is ready.
 */
import {
  Fields,
  NitroError,
  checkTimeout,
  decodeValue,
  emptyBytes,
  fromLatin1,
  isNitroError,
} from '../../base/index.ts'
import { drawnKey } from '../../execution/format/draw-codec.ts'
import { requestRules } from '../api/codec.ts'
import type { Draws, Engine, RequestOptions } from '../api/index.ts'
import type { UpdatePorts } from './conditional.ts'
import { toBytes } from './input.ts'

/** With less time left, a node is not asked again. */
const leastMs = 20

export function createDraws(engine: Engine, { clock, defaultTimeoutMs = 10_000 }: UpdatePorts): Draws {
  /**
   * Polls until a node has the result. Retrying is always safe, so a missed deadline is reported as `Unavailable`,
   * whichever request was in flight.
   */
  async function answer(method: 'value' | 'key', name: Uint8Array, options: RequestOptions = {}): Promise<Fields> {
    requestRules.check(options, method === 'key' ? 'key' : 'draw')
    const { signal, timeoutMs = defaultTimeoutMs } = options
    const untilMs = clock.monotonicMs() + checkTimeout(timeoutMs)
    const leftMs = (): number => Math.max(1, Math.floor(untilMs - clock.monotonicMs()))
    let why: string | undefined
    const details = { reason: 'draws', unable: [] as readonly string[] }
    try {
      if (method === 'value') await engine.command('nitro draws', 'draw', name, { signal, timeoutMs })
      do {
        const bytes = await engine.query('nitro draws', method, name, { signal, timeoutMs: leftMs() })
        const fields = new Fields(decodeValue(bytes), "the node's answer")
        if (!fields.has('why')) return fields
        why = fields.text('why')
        if (fields.has('unable')) details.unable = fields.texts('unable')
        if (fields.isTrue('isFinal')) break
      } while (leftMs() >= leastMs)
    } catch (error) {
      if (signal?.aborted === true) throw error
      if (!isNitroError(error, 'Timeout')) throw explainError(error)
      // The node's queue of waiting requests was full until the deadline.
      if (isNitroError(error.cause, 'Overloaded'))
        throw new NitroError('Overloaded', error.cause.message, { executed: executed(method), cause: error })
      if (isNitroError(error.cause) && error.cause.details['reason'] === 'secondCluster') throw error
      const message = why ?? `the cluster did not answer within ${timeoutMs} ms: is a majority of members up?`
      throw new NitroError('Unavailable', message, { executed: executed(method), details, cause: error })
    }
    throw new NitroError('Unavailable', why, { executed: executed(method), details })
  }
  return {
    async draw(name, options) {
      const bytes = fromLatin1(drawnKey(toBytes(name, 'name')))
      const fields = await answer('value', bytes, options)
      return { value: fields.bytes('value'), proof: fields.bytes('proof') }
    },
    key: async (options) => (await answer('key', emptyBytes, options)).text('key'),
  }
}

/**
 * Gives a node's error a message about draws. It carries only a code and details, and the default messages don't fit.
 */
function explainError(cause: unknown): unknown {
  if (!isNitroError(cause)) return cause
  const { code, details } = cause
  if (code !== 'LimitExceeded' || details['name'] !== 'drawNames') return cause
  const message = `the cluster has drawn ${String(details['limit'])} names and takes no new one; those still answer`
  return new NitroError(code, message, { details, cause })
}

/** The name may have been committed, in which case the next request returns its value. */
function executed(method: string): 'maybe' | 'no' {
  return method === 'value' ? 'maybe' : 'no'
}
