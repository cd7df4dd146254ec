/** The state of a node as the chunks of a snapshot. Peers are sent these chunks, and a backup file holds them. */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { Crypto, KvSnapshot, Logger } from '../../../base/index.ts'
import { SnapshotSender } from '../../storage/index.ts'
import { encodeConfiguration } from '../members/configuration.ts'
import type { DurablePosition, Flusher } from '../data/flusher.ts'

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
 * Everything that a node has applied so far, as chunks for a file. Throws `Unavailable` when the node can't give its state: because it
 * repairs the state, has just joined and waits for the state, or can't go on.
 */
export async function* backup(crypto: Crypto, flusher: Flusher, logger: Logger): AsyncGenerator<Uint8Array> {
  if (!(await flusher.flushAll()))
    throw noState(
      'this node is repairing its state, waiting for room on its disk or at an interrupted call, or stopping',
    )
  const { position, view } = await flusher.snapshot()
  try {
    if (position.index === 0) throw noState('this node has no state yet')
    yield* chunksOf(crypto, position, view)
  } catch (error) {
    // A repair would take the state out of use, although this member may have the only copy of its intact keys.
    if (isNitroError(error, 'StateDamaged'))
      logger.error(
        { reason: error.message },
        'a backup has found damage: if a peer has the state, restart this member to repair it',
      )
    throw error
  } finally {
    await view.close()
  }
}

function noState(why: string): NitroError {
  return new NitroError('Unavailable', `${why}: save the state of another one`)
}
