/**
 * Keeps an HTTP/1 response from its client while some work is pending, and replaces it with a 500 if the work fails.
 *
 * A stream hands one write at a time to its `_write` or `_writev`. So to delay that call holds all output of the socket, with the usual
 * back pressure, whatever middleware has wrapped the response. `cork` would not do: `end` undoes it, and it cannot take back its bytes.
 */

/** The parts of Node's `net.Socket` that are needed here. */
interface Socket {
  _write: (...args: unknown[]) => void
  _writev?: (...args: unknown[]) => void
  readonly writable: boolean
  write(text: string): void
  destroy(): void
}

/** The parts of Node's `http.ServerResponse` that are needed here. */
export interface NodeResponse {
  readonly socket: Socket | null
  /** It is true as soon as the headers are fixed, and `_headerSent` only when they have been written. */
  readonly headersSent: boolean
  readonly _headerSent: boolean
  statusCode: number
  once(event: 'socket' | 'close', listener: (socket: Socket) => void): void
  off(event: 'socket', listener: (socket: Socket) => void): void
}

const refusal = 'HTTP/1.1 500 Internal Server Error\r\nConnection: close\r\nContent-Length: 0\r\n\r\n'

export class HeldResponse {
  readonly #response: NodeResponse
  #pending = 0
  #hasFailed = false
  /** Whether the client may have had part of the response before it was held. It is then too late for another status. */
  #isLate = false
  /** Undefined unless a socket is held. */
  #release: (() => void) | undefined

  constructor(response: NodeResponse) {
    this.#response = response
  }

  /** Whether any bytes have been written. */
  get hasBegun(): boolean {
    return this.#response['_headerSent']
  }

  /** A failure before the application has written its headers is left to the application. So is its own error page. */
  async until(work: Promise<unknown>): Promise<void> {
    const response = this.#response
    if (this.#pending++ === 0 && !this.#hasFailed) {
      this.#isLate = this.hasBegun
      // A pipelined response gets the socket when those before it have ended.
      if (response.socket) this.#hold(response.socket)
      else response.once('socket', this.#hold)
    }
    try {
      await work
    } catch {
      this.#hasFailed ||= response.headersSent && response.statusCode < 500
    }
    if (--this.#pending > 0) return
    // This status is for the application's log.
    if (this.#hasFailed) response.statusCode = 500
    else response.off('socket', this.#hold)
    this.#release?.()
  }

  readonly #hold = (socket: Socket): void => {
    const { _write, _writev } = socket
    let delayed: (() => void) | undefined
    let onDelayed: (() => void) | undefined
    const delay = (write: Socket['_write'], ...args: unknown[]): void => {
      delayed = () => write.apply(socket, args)
      onDelayed?.()
    }
    socket['_write'] = delay.bind(undefined, _write)
    if (_writev) socket['_writev'] = delay.bind(undefined, _writev)
    const resume = (): void => {
      if (this.#hasFailed) socket.destroy()
      Object.assign(socket, { _write, _writev })
      delayed?.()
    }
    this.#release = () => {
      this.#release = undefined
      if (!this.#hasFailed || this.#isLate) return resume()
      // The refusal takes the turn of a write. An earlier one, such as a 100 Continue, may be under way, and TLS aborts the process at two.
      onDelayed = () => _write.call(socket, refusal, 'latin1', resume)
      if (delayed) onDelayed()
      else if (socket.writable) socket.write('')
    }
    if (this.#pending === 0) this.#release()
  }
}
