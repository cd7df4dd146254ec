/** A connection within the process, with the parts of a socket that Node's HTTP code and request handlers use. */
import { Duplex } from 'node:stream'
import { withDrain } from '../../../../net/sockets/drain.ts'

export class MemorySocket extends Duplex {
  private peer: MemorySocket = this
  /** Completes the peer's write once this end reads again. */
  private unblock: (() => void) | undefined

  static pair(): readonly [MemorySocket, MemorySocket] {
    const [one, other] = [new MemorySocket(), new MemorySocket()]
    one.peer = other
    other.peer = one
    return [one, other]
  }

  override _read(): void {
    const { unblock } = this
    this.unblock = undefined
    unblock?.()
  }

  override _write(bytes: Buffer, _encoding: string, done: () => void): void {
    const { peer } = this
    // Node's HTTP parser must not be entered again from one of its own callbacks.
    void Promise.resolve().then(() => peer.receive(bytes, withDrain(this, done)))
  }

  private receive(bytes: Buffer, done: () => void): void {
    if (this.destroyed || this.peer.destroyed || bytes.length === 0 || this.push(bytes)) done()
    else this.unblock = done
  }

  override _final(done: () => void): void {
    this.peer.push(null)
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    // After an orderly end, the peer still reads what it has received.
    if (!this.writableFinished) this.peer.destroy()
    done(error)
  }
}
