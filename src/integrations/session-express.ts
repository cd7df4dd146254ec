/**
 * Holds the responses of express-session until their sessions are stored. By itself, it sends all but the last byte while the store is
 * still writing, and a browser follows a redirect as soon as it has the headers.
 */
import { isNitroError } from '../../base/index.ts'
import { HeldResponse, type NodeResponse } from './held-response.ts'
import type { SessionRecords } from './session-records.ts'

/** A `WeakMap` in its place would keep each request alive through a collection of young objects. */
const exchangeKey = Symbol('nitrostate.exchange')

interface Response extends NodeResponse {
  readonly req: Request
  readonly closed: boolean
  end: (...args: unknown[]) => unknown
  writeHead: (...args: unknown[]) => unknown
}

interface Request {
  [exchangeKey]?: Exchange
  readonly httpVersionMajor?: number
  socket?: { readonly _httpMessage?: Response }
  readonly res?: Response
  readonly next?: (error: unknown) => void
  readonly session?: Session | null
}

interface Session {
  readonly id?: unknown
  readonly req?: Request
  save(done: (error?: unknown) => void): unknown
  destroy(...args: unknown[]): unknown
}

/** The class `session.Store`. */
export type StoreClass = new () => {
  createSession(request: Request, session: object): object
  regenerate(request: Request, done: unknown): void
}

/** A request with its response. */
interface Exchange {
  readonly request: Request
  readonly held: HeldResponse
  /** Whether the application has called `end`. */
  hasEnded: boolean
}

export class ExpressSessions {
  readonly #records: SessionRecords
  /** The exchange whose call into express-session is on the stack. `destroy` gets only an id, so this tells whose logout it is. */
  #caller: Exchange | undefined

  constructor(records: SessionRecords) {
    this.#records = records
  }

  /** Returns an instance of `base` that learns of each request when it gets its session. */
  storeOf(base: StoreClass): object {
    const follow = this.#follow.bind(this)
    const callFor = this.#callFor.bind(this)
    const records = this.#records
    let generate: unknown
    class NitroSessionStore extends base {
      override createSession(request: Request, session: object): object {
        const copy = super.createSession(request, session)
        records.copied(session, copy)
        follow(request)
        return copy
      }

      override regenerate(request: Request, done: unknown): void {
        callFor(request, () => super.regenerate(request, done))
      }

      get generate(): unknown {
        return generate
      }

      /** express-session assigns this method. */
      set generate(given: (request: Request) => void) {
        generate = (request: Request): void => {
          given.call(this, request)
          follow(request)
        }
      }
    }
    return new NitroSessionStore()
  }

  /** Holds the response of the request that saves `session`, or else of the one that is calling, until `write` has ended. */
  hold(write: Promise<void>, session?: Partial<Session>): Promise<void> {
    const exchange = session?.req ? session.req[exchangeKey] : this.#caller
    if (exchange === undefined) return write
    const { held } = exchange
    const stored = write.catch((error: unknown) => {
      if (exchange.hasEnded) keepConnection(exchange.request)
      if (!isNitroError(error, 'Conflict')) throw error
    })
    // A handler that saves in the middle of its response gets the outcome itself, and a WebSocket saves long after the response.
    if (!held.hasBegun || (exchange.hasEnded && exchange === this.#caller)) void held.until(stored)
    const outcome = (): Promise<void> => write
    return stored.then(outcome, outcome)
  }

  #follow(request: Request): void {
    if (!request[exchangeKey] && !this.#followResponse(request)) return
    const session = request.session as Session
    const destroy = session.destroy.bind(session)
    const value = (...args: unknown[]): unknown => this.#callFor(request, () => destroy(...args))
    Object.defineProperty(session, 'destroy', { value, configurable: true, writable: true })
  }

  /** Returns false if there is no response to hold, as with `load`, or the handshake of a WebSocket. */
  #followResponse(request: Request): boolean {
    // Only Express sets `res`.
    const response = request.res ?? request.socket?.['_httpMessage']
    if (request.httpVersionMajor !== 1 || response?.req !== request || !response.once || response.headersSent)
      return false
    const exchange = { request, held: new HeldResponse(response), hasEnded: false }
    request[exchangeKey] = exchange
    const { end, writeHead } = response
    response.end = (...args: unknown[]) => {
      exchange.hasEnded = true
      return this.#callFor(request, () => end.apply(response, args))
    }
    response.writeHead = (...args: unknown[]) => {
      writeHead.apply(response, args)
      if (!exchange.hasEnded) this.#saveEarly(request, response)
      return response
    }
    return true
  }

  /** A streamed or compressed body begins before express-session sees the end of the response. */
  #saveEarly(request: Request, response: Response): void {
    const { session } = request
    if (typeof session?.id !== 'string' || !this.#records.needsSave(session.id, session)) return
    session.save((error) => {
      if (!error) return
      const report = (): void => {
        keepConnection(request)
        request.next?.(error)
      }
      if (response.closed) report()
      else response.once('close', report)
    })
  }

  #callFor<Result>(request: Request, call: () => Result): Result {
    const outer = this.#caller
    this.#caller = request[exchangeKey]
    try {
      return call()
    } finally {
      this.#caller = outer
    }
  }
}

/** Express destroys the socket if an error follows the headers. That would cut off a complete response, or the next one. */
function keepConnection(request: Request): void {
  request.socket = Object.create(request.socket ?? null, { destroy: { value: () => {} } }) as object
}
