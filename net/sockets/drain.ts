/** Keeps Node's HTTP code from waiting forever on a stream that takes the place of a socket. */
import type { Writable } from 'node:stream'

type WriteCallback = (error?: Error | null) => void

/**
 * Wraps the callback of a write, so that `drain` is emitted whenever the stream becomes empty. Node holds the chunks of
 * a body until the next tick, and counts them together with the stream's bytes. If an earlier write completes meanwhile,
 * the message waits for `drain` although the stream itself was never full.
 */
export function withDrain(stream: Writable, done: WriteCallback): WriteCallback {
  return (error) => {
    const emitsItself = stream.writableNeedDrain
    done(error)
    if (!emitsItself && stream.writable && stream.writableLength === 0) stream.emit('drain')
  }
}
