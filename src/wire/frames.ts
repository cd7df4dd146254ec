/**
 * The numbers of the message kinds on a session, and the codec of the leader hint that nodes send to clients.
 *
 * Kinds 0-15 belong to net/. Peers use 16-31, clients 32-47.
 */
import { ByteReader, ByteWriter, NitroError, clientFrames, memberFrames } from '../../base/index.ts'

/** The number of every kind of message, from the table in `base/numbers.ts`. */
export const frameKinds = { ...memberFrames, ...clientFrames } as const

/** Tells a client which node serves it best. */
export interface LeaderHint {
  /** `host:port` of the leader; empty when the node knows no leader. */
  readonly leader: string
  /** Whether the node is stopping: its clients should then connect to another node, the leader or any other. */
  readonly leaving: boolean
}

const addressBytesMax = 512

export function encodeLeaderHint(hint: LeaderHint): Uint8Array {
  const out = new ByteWriter(64)
  out.u8(hint.leaving ? 1 : 0)
  out.string(hint.leader)
  return out.take()
}

/** Reads a {@link LeaderHint}. Throws `MalformedFrame`. */
export function decodeLeaderHint(payload: Uint8Array): LeaderHint {
  const from = new ByteReader(payload)
  const leaving = from.u8()
  const leader = from.string()
  from.finish()
  if (leaving > 1) throw new NitroError('MalformedFrame', `leader hint with flag ${leaving}`)
  if (leader.length > addressBytesMax) throw new NitroError('MalformedFrame', 'leader hint with an overlong address')
  return { leader, leaving: leaving === 1 }
}
