/** The state of a node as the chunks of a snapshot. Peers are sent these chunks, and a backup file holds them. */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { Crypto, KvSnapshot } from '../../../base/index.ts'
import { SnapshotSender } from '../../disk/index.ts'
import { encodeConfiguration } from '../members/configuration.ts'
import type { DurablePosition, FlushSubscriber, Flusher } from '../data/flusher.ts'
import type { StateDamage } from './state-damage.ts'

/** A view of the database, taken at `position`, as chunks. The caller has to close the view. */
export function chunksOf(crypto: Crypto, position: DurablePosition, view: KvSnapshot): AsyncIterable<Uint8Array> {
  const { configuration, index, term, revision } = position
  const head = {
    clusterId: configuration.clusterId,
    index,
    term,
    revision,
    configuration: encodeConfiguration(configuration),
  }
  return new SnapshotSender({ crypto, view, head }).stream()
}

/**
 * Everything that a node has applied so far, as chunks for a file, after it has finished erasing. Throws `Unavailable` when the node can't give its state: because it
 * repairs the state, has just joined and waits for the state, or can't go on. Throws `StateDamaged`, and has the state repaired.
 */
export async function* backup(
  crypto: Crypto,
  flusher: Flusher,
  damage: StateDamage,
  subscriber?: FlushSubscriber,
): AsyncGenerator<Uint8Array> {
  if (damage.readError !== undefined) throw damage.readError
  if (flusher.isErasing && !(await flusher.finishErasing()))
    throw noState('this node has deleted data to erase first, and lacks the room on its disk for that or has stopped')
  if (!(await flusher.flushAll()))
    throw noState(
      'this node is repairing its state, waiting for room on its disk or at an interrupted call, or stopping',
    )
  const { position, view } = await flusher.snapshot(subscriber)
  const { kv } = flusher
  try {
    if (position.index === 0) throw noState('this node has no state yet')
    yield* chunksOf(crypto, position, view)
  } catch (error) {
    if (kv !== flusher.kv) throw noState('the state of this node was replaced meanwhile')
    if (isNitroError(error, 'StateDamaged')) damage.report(error, 'a backup')
    throw error
  } finally {
    await view.close()
  }
}

function noState(why: string): NitroError {
  return new NitroError('Unavailable', `${why}: save the state of another one`)
}
