/** The users of the shop. They speak just enough HTTP over plain sockets to take little of the cores that they share with it. */
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

const loginLanes = 30
/** The share of requests that change their session. */
const cartShare = 0.1

export class Visitors {
  /** The answers with the status 429 so far. */
  refusals = 0
  private readonly replicas: readonly { readonly port: number; readonly idle: Connection[] }[]
  private readonly users: readonly { readonly address: string; cookie: string }[]

  constructor(ports: readonly number[], userCount: number) {
    this.replicas = ports.map((port) => ({ port, idle: [] }))
    // These addresses are reserved for benchmarks, and appear only in a header.
    this.users = Array.from({ length: userCount }, (_, at) => ({
      address: `198.18.${at >> 8}.${at & 255}`,
      cookie: '',
    }))
  }

  async logIn(): Promise<void> {
    const left = this.users.values()
    const lane = async (): Promise<void> => {
      for (const user of left) user.cookie = /^set-cookie: ([^;]+)/im.exec(await this.get(user, '/login'))?.[1] ?? ''
    }
    await Promise.all(Array.from({ length: loginLanes }, lane))
  }

  /** Keeps so many requests in flight. Resolves with the time of each, in ms. */
  async saturate(inFlight: number, forMs: number): Promise<number[]> {
    const endMs = performance.now() + forMs
    const times: number[] = []
    const lane = async (): Promise<void> => {
      while (performance.now() < endMs) times.push(await this.visit())
    }
    await Promise.all(Array.from({ length: inFlight }, lane))
    return times
  }

  /** Requests arrive at random times, whether or not earlier ones are answered. Resolves with the time of each, in ms. */
  async arrive(perSecond: number, forMs: number): Promise<number[]> {
    const startMs = performance.now()
    const visits: Promise<number>[] = []
    for (let dueMs = startMs; dueMs < startMs + forMs; dueMs -= (1000 * Math.log(1 - Math.random())) / perSecond) {
      const earlyMs = dueMs - performance.now()
      if (earlyMs > 0) await sleep(Math.max(1, earlyMs))
      visits.push(this.visit())
    }
    return Promise.all(visits)
  }

  private async visit(): Promise<number> {
    const sentMs = performance.now()
    await this.get(anyOf(this.users), Math.random() < cartShare ? '/cart' : '/page')
    return performance.now() - sentMs
  }

  /** Throws unless the answer names the user, or is a refusal. */
  private async get({ address, cookie }: Visitors['users'][number], path: string): Promise<string> {
    const { port, idle } = anyOf(this.replicas)
    const connection = idle.pop() ?? new Connection(port)
    const request = `GET ${path} HTTP/1.1\r\nHost: shop\r\nX-Forwarded-For: ${address}\r\nCookie: ${cookie}\r\n\r\n`
    const answer = await connection.exchange(request)
    idle.push(connection)
    if (answer.startsWith('HTTP/1.1 429')) this.refusals++
    else if (!answer.endsWith(`{"user":"${address}"}`)) throw new Error(`${path} of ${address} gave:\n${answer}`)
    return answer
  }
}

/** A connection with one request at a time. */
class Connection {
  private readonly socket: Socket
  private text = ''
  private waiting: { resolve(answer: string): void; reject(error: Error): void } | undefined

  constructor(port: number) {
    this.socket = connect({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1')
    this.socket.on('data', (part: string) => this.take(part))
    this.socket.on('error', (error) => this.waiting?.reject(error))
    this.socket.on('close', () => this.waiting?.reject(new Error('a replica has closed a connection')))
  }

  exchange(request: string): Promise<string> {
    this.text = ''
    return new Promise((resolve, reject) => {
      this.waiting = { resolve, reject }
      this.socket.write(request, (error) => error && reject(error))
    })
  }

  private take(part: string): void {
    this.text += part
    const headEnd = this.text.indexOf('\r\n\r\n')
    const bodyLength = Number(/content-length: (\d+)/i.exec(this.text)?.[1] ?? 0)
    if (headEnd !== -1 && this.text.length >= headEnd + 4 + bodyLength) this.waiting?.resolve(this.text)
  }
}

export function anyOf<T>(list: readonly T[]): T {
  return list[Math.floor(Math.random() * list.length)] as T
}
