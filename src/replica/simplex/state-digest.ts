/**
 * Computes the salted digest by which BFT members verify a transferred state. It works in short time slices, so that
 * the member keeps serving.
 */
import { NitroError } from '../../../base/index.ts'
import type { KvView } from '../../../base/index.ts'
import { metadataKey } from '../../../execution/index.ts'
import { StateDigest } from '../../../execution/machine/digest.ts'
import { pause } from '../../waiting/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

export type DigestPorts = Pick<ReplicaPorts, 'clock' | 'crypto' | 'scheduler'>

export interface Digest {
  readonly sum: Uint8Array
  /** The size of the records in a snapshot. */
  readonly bytes: number
}

const workMs = 4
const pauseMs = 5
/** The overhead per record in a snapshot, beside key and value. */
const lengthsBytes = 8

/** Throws `StateDamaged`, `UnsupportedFormat`, and `Closed` once `isOver` returns true. */
export async function digestOf(
  view: KvView,
  salt: Uint8Array,
  ports: DigestPorts,
  isOver: () => boolean,
): Promise<Digest> {
  const { clock, crypto, scheduler } = ports
  let untilMs = clock.monotonicMs() + workMs
  const run = async <T>(steps: Generator<void, T>): Promise<T> => {
    for (;;) {
      const step = steps.next()
      if (step.done === true) return step.value
      if (clock.monotonicMs() < untilMs) continue
      await pause(scheduler, pauseMs)
      if (isOver()) throw new NitroError('Closed', 'the node is stopping')
      untilMs = clock.monotonicMs() + workMs
    }
  }
  const digest = new StateDigest(crypto, salt, await metadataOf(view))
  for (;;) {
    let bytes = 0
    for await (const page of view.pages()) {
      for (const [key, value] of page) {
        bytes += lengthsBytes + key.length + value.length
        await run(digest.add(key, value))
      }
    }
    const sum = await run(digest.finish())
    if (sum !== undefined) return { sum, bytes }
  }
}

async function metadataOf(view: KvView): Promise<Uint8Array> {
  const range = { gte: metadataKey, lt: Uint8Array.of(...metadataKey, 0) }
  for await (const page of view.pages(range)) for (const [, value] of page) return value
  throw new NitroError('StateDamaged', 'stored state: the metadata is missing')
}
