/**
 * Detects from its first bytes whether a connection speaks TLS, HTTP/2 or HTTP/1. An HTTP/2 client starts with a fixed
 * preface (RFC 9113, section 3.4), and TLS with a record type (RFC 8446, section 5.1).
 */
import type { Socket } from 'node:net'
import type { Scheduler } from '../../base/index.ts'

const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1')
/** These bytes are enough: no request line of HTTP/1 begins like this, nor does any other protocol. */
const signature = preface.subarray(0, 'PRI * HTTP/2.0'.length)

/** The first byte of TLS. No request line begins with it. */
const handshakeRecord = 0x16

/** One handler per protocol, and the timeout for the first bytes. */
export interface DetectProtocolOptions {
  readonly scheduler: Scheduler
  readonly timeoutMs: number
  /** Gets the bytes that were read so far; they can be read from the socket again. */
  readonly http1: (first: Buffer) => void
  readonly http2: () => void
  /** Gets the bytes as `http1` does. Without it, TLS goes to `http1`, which can't read it and says so in plain text. */
  readonly tls?: ((first: Buffer) => void) | undefined
}

/** Hands a connection on, with all its bytes, as soon as its protocol is known. Ends a connection that is silent for too long. */
export function detectProtocol(
  socket: Socket,
  { scheduler, timeoutMs, http1, http2, tls }: DetectProtocolOptions,
): void {
  const destroy = (): void => void socket.destroy()
  const timer = scheduler.after(timeoutMs, destroy)
  const leave = (): void => {
    timer.cancel()
    socket.off('readable', look)
    socket.off('error', destroy)
    socket.off('end', destroy)
    socket.off('close', leave)
  }
  let bytes: Buffer = Buffer.alloc(0)
  const look = (): void => {
    const more = socket.read() as Buffer | null
    if (more === null) return
    bytes = bytes.length === 0 ? more : Buffer.concat([bytes, more])
    const known = Math.min(bytes.length, signature.length)
    const mayBe = bytes.subarray(0, known).equals(signature.subarray(0, known))
    if (mayBe && known < signature.length) return
    leave()
    socket.unshift(bytes)
    if (tls !== undefined && bytes[0] === handshakeRecord) tls(bytes)
    else if (mayBe) http2()
    else http1(bytes)
  }
  socket.on('readable', look)
  socket.on('error', destroy)
  socket.on('end', destroy)
  socket.once('close', leave)
}
