/**
 * Proxies one HTTP request or WebSocket to one instance of a website. Bodies are streamed in both directions and never
 * buffered whole.
 */
import { request as httpRequest } from 'node:http'
import type { Agent, ClientRequest, IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Scheduler, Timer } from '../../../../../base/index.ts'
import { limitRestBySilence } from '../../../../../net/sockets/ws-requests.ts'
import { keepingOwnOrigin } from './cross-site.ts'
import { endToEnd, hasBody } from './headers.ts'
import type { SiteRequest } from './request.ts'

/**
 * - `over`: the response has begun, or the caller has disconnected.
 * - `unsent`: the program received nothing.
 * - `broken`: the program may have received the request, but did not respond.
 * - `garbled`: the response is not valid HTTP, or its headers are too large.
 * - `late`: the program did not respond in time.
 * - `stalled`: the caller stopped sending its body.
 */
export type Outcome = 'over' | 'unsent' | 'broken' | 'garbled' | 'late' | 'stalled'

export interface ProxyOptions {
  readonly siteRequest: SiteRequest
  readonly path: string
  readonly headers: readonly string[]
  readonly scheduler: Scheduler
  /** How long the caller may send nothing of a body that the website is ready to take. */
  readonly patienceMs: number
  /** How long the website may neither take more of the request nor begin its response. */
  readonly siteTimeoutMs: number
  readonly isDraining: () => boolean
}

/** The TCP keep-alive delay. Without it, the WebSocket of a caller that disappears would stay open forever. */
const probeMs = 60_000

/** `added` are headers for the answer. */
export function send(agent: Agent, options: ProxyOptions, added: readonly string[]): Promise<Outcome> {
  const { siteRequest, path, headers, patienceMs, isDraining } = options
  const { request, response, head } = siteRequest
  return new Promise((resolve) => {
    const outgoing = httpRequest({ agent, method: request.method, path, headers, setHost: false })
    let isSent = false
    let timer: Timer | undefined
    const settle = (outcome: Outcome): void => {
      timer?.cancel()
      resolve(outcome)
    }
    const giveUp = (outcome: Outcome): void => {
      response.off('close', ended)
      request.unpipe(outgoing)
      outgoing.destroy()
      settle(outcome)
    }
    const ended = (): void => {
      if (response.writableFinished && outgoing.writableEnded) return
      giveUp('over')
      request.resume()
    }
    const fail = (error?: NodeJS.ErrnoException): void => {
      if (response.headersSent) return
      if (error === undefined || error.code?.startsWith('HPE_') === true) giveUp('garbled')
      else giveUp(isSent ? 'broken' : 'unsent')
    }
    response.once('close', ended)
    outgoing.on('error', fail)
    outgoing.once('socket', () => {
      if (outgoing.destroyed) return
      isSent = true
      if (head === undefined && hasBody(request)) request.pipe(outgoing)
      else outgoing.end()
      timer = whenSilent(outgoing, options, giveUp)
    })
    outgoing.once('response', (answer) => {
      // Many clients read an early answer, such as 413, only when they have sent their whole body.
      if (!request.complete) limitRestBySilence(request, patienceMs)
      if (passBack(siteRequest, answer, added, isDraining())) settle('over')
      else fail()
    })
    outgoing.once('upgrade', (answer, socket, first) => {
      if (head !== undefined) join(siteRequest, [...endToEnd(answer), ...added], socket, first)
      else socket.destroy()
      settle(head === undefined ? 'broken' : 'over')
    })
  })
}

/**
 * Reports the side whose turn it is, once that has been silent for its limit. Back-pressure makes it the website's turn.
 * The request must be piped already, so that each chunk has been written when it is seen here.
 */
function whenSilent(
  outgoing: ClientRequest,
  { siteRequest: { request }, scheduler, patienceMs, siteTimeoutMs }: ProxyOptions,
  report: (outcome: 'late' | 'stalled') => void,
): Timer {
  let timer: Timer | undefined
  const restart = (): void => {
    timer?.cancel()
    timer =
      outgoing.writableEnded || outgoing.writableNeedDrain
        ? scheduler.after(siteTimeoutMs, () => report('late'))
        : scheduler.after(patienceMs, () => report('stalled'))
  }
  if (!outgoing.writableEnded) request.on('data', restart).on('end', restart)
  outgoing.on('drain', restart).on('information', restart)
  restart()
  return {
    cancel: () => {
      timer?.cancel()
      request.off('data', restart).off('end', restart)
      outgoing.off('drain', restart).off('information', restart)
    },
  }
}

/** Streams the response to the caller. Returns false if it is not valid HTTP. */
function passBack(
  { request, response }: SiteRequest,
  answer: IncomingMessage,
  added: readonly string[],
  isLast: boolean,
): boolean {
  const { statusCode = 0 } = answer
  if (statusCode < 200) return false
  const length = answer.headers['content-length']
  const passed = endToEnd(answer, (name) => name === 'content-length')
  // Node decodes a `Content-Disposition` that follows the length as UTF-8, and then refuses most of its characters.
  if (length !== undefined) passed.push('Content-Length', length)
  const headers = keepingOwnOrigin(request, passed)
  try {
    response.writeHead(statusCode, [...headers, ...added, ...(isLast ? ['Connection', 'close'] : [])])
  } catch {
    return false
  }
  // `flushHeaders` would encode the bytes of the headers as UTF-8 once more.
  if (length === undefined) response.write('', 'latin1')
  // The caller must not mistake a truncated response for a complete one.
  answer.on('error', () => response.destroy())
  answer.pipe(response)
  return true
}

function join(
  { request, response, head }: SiteRequest,
  headers: readonly string[],
  program: Duplex,
  first: Buffer,
): void {
  const { socket } = request
  const lines = [...headers, 'Connection', 'Upgrade', 'Upgrade', 'websocket']
  const text = lines.map((one, at) => (at % 2 === 0 ? `${one}: ` : `${one}\r\n`)).join('')
  response.statusCode = 101
  socket.setKeepAlive(true, probeMs)
  socket.write(Buffer.concat([Buffer.from(`HTTP/1.1 101 Switching Protocols\r\n${text}\r\n`, 'latin1'), first]))
  if (head !== undefined && head.length > 0) program.write(head)
  socket.once('close', () => program.destroy())
  program.once('close', () => socket.destroySoon())
  socket.pipe(program).pipe(socket)
}
