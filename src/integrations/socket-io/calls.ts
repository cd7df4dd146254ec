/** The calls of Socket.IO that wait for other servers. Each ends when the servers that are still in the list have answered. */
import { timerMsMax } from '../../../base/index.ts'
import type { Scheduler, Timer } from '../../../base/index.ts'
import type { Reporter } from '../../waiting/index.ts'
import { messageTypes } from './messages.ts'
import type { Message, MessageData } from './messages.ts'

export interface Call {
  readonly request: Message & { readonly nsp: string }
  readonly timeoutMs: number
  /** The servers that it waits for are known. */
  readonly listed?: (count: number) => void
  /** Gets the answers of pages, which follow the answer of their server. */
  readonly acknowledged?: (value: unknown) => void
  /** Gets the answers of the servers, and an error if a live server's application has not answered. */
  readonly answered: (answers: readonly MessageData[], error?: Error) => void
}

export interface CallsParts {
  readonly scheduler: Scheduler
  readonly reporter: Reporter
  /** Whether the server has been heard just now. */
  readonly isAlive: (server: string, name: string) => boolean
  readonly repeat: (server: string, request: Message) => void
  readonly gap: (name: string) => void
  readonly ended: (name: string) => void
}

interface Pending {
  readonly id: string
  readonly call: Call
  readonly timer: Timer
  readonly answers: Map<string, MessageData>
  /** The servers that it was meant for. Undefined until the list is known. */
  servers: ReadonlySet<string> | undefined
  missing: Set<string>
  /** The answers of pages that have come before the list. */
  readonly early: (readonly [MessageData, string])[]
  /** The pages that the servers have announced, less those that have answered. */
  pagesLeft: number
  isAnswered: boolean
  /** The request or an answer may have been lost. */
  isInDoubt: boolean
}

export class Calls {
  private readonly parts: CallsParts
  private readonly pending = new Map<string, Pending>()
  private count = 0

  constructor(parts: CallsParts) {
    this.parts = parts
  }

  get namespaces(): ReadonlySet<string> {
    return new Set([...this.pending.values()].map(({ call }) => call.request.nsp))
  }

  /** Returns the request with its id. */
  add(given: Call): Message & { readonly data: { readonly requestId: string } } {
    const id = String(++this.count)
    const request = { ...given.request, data: { ...given.request.data, requestId: id } }
    const pending: Pending = {
      id,
      call: { ...given, request },
      timer: this.parts.scheduler.after(Math.min(given.timeoutMs, timerMsMax), () => this.expire(pending)),
      answers: new Map(),
      servers: undefined,
      missing: new Set(),
      early: [],
      pagesLeft: 0,
      isAnswered: false,
      isInDoubt: false,
    }
    this.pending.set(id, pending)
    return request
  }

  waitFor(id: string, servers: readonly string[]): void {
    const pending = this.pending.get(id)
    if (pending === undefined) return
    pending.servers = new Set(servers)
    pending.missing = new Set(servers.filter((server) => !pending.answers.has(server)))
    pending.call.listed?.(servers.length)
    for (const [data, sender] of pending.early.splice(0)) this.acknowledge(pending, data, sender)
    this.review(pending)
  }

  receive(type: number, data: MessageData, sender: string): void {
    const pending = this.pending.get(data.requestId as string)
    if (pending === undefined) return
    if (type === messageTypes.clientAck) this.acknowledge(pending, data, sender)
    else if (pending.servers === undefined || pending.missing.delete(sender)) pending.answers.set(sender, data)
    this.review(pending)
  }

  removed(server: string): void {
    for (const pending of this.pending.values()) if (pending.missing.delete(server)) this.review(pending)
  }

  /** Only `fetchSockets` can be repeated, since it runs no code of the application. */
  reconnected(server: string): void {
    this.doubt(server)
    for (const { call, answers, servers } of this.pending.values()) {
      const isDue = !answers.has(server) && servers?.has(server) !== false
      if (isDue && call.request.type === messageTypes.fetch) this.parts.repeat(server, call.request)
    }
  }

  /** The answers that this server owes may never come, through no fault of its application. */
  doubt(server: string): void {
    for (const pending of this.pending.values()) if (pending.missing.has(server)) pending.isInDoubt = true
  }

  leftOut(namespace: string): void {
    this.parts.reporter.warn('a call of Socket.IO may lack the answers of some servers', { namespace })
    this.parts.gap(namespace)
  }

  /** Pages of a server that was not waited for, or was given up, are not counted. */
  private acknowledge(pending: Pending, data: MessageData, sender: string): void {
    if (pending.servers === undefined) return void pending.early.push([data, sender])
    if (!pending.servers.has(sender) || !(pending.missing.has(sender) || pending.answers.has(sender))) return
    pending.pagesLeft--
    this.parts.reporter.call(() => pending.call.acknowledged?.(data.packet), 'a callback of Socket.IO has failed')
  }

  private review(pending: Pending): void {
    if (pending.servers === undefined || pending.missing.size > 0) return
    if (!pending.isAnswered) this.answer(pending)
    if (pending.pagesLeft <= 0) this.end(pending)
  }

  private answer(pending: Pending, error?: Error): void {
    const answers = [...pending.answers].flatMap(([server, data]) =>
      pending.servers?.has(server) === false ? [] : [data],
    )
    pending.isAnswered = true
    for (const { clientCount = 0 } of answers) pending.pagesLeft += clientCount
    this.parts.reporter.call(() => pending.call.answered(answers, error), 'a callback of Socket.IO has failed')
  }

  /** Socket.IO times a broadcast out itself. Other calls end with the answers that they have, which is a gap. */
  private expire(pending: Pending): void {
    const { isAlive } = this.parts
    const { call, missing, isInDoubt } = pending
    const { type, nsp } = call.request
    if (type === messageTypes.serverSideEmit && !isInDoubt && [...missing].some((server) => isAlive(server, nsp))) {
      this.answer(pending, new Error(`timeout reached: missing ${missing.size} responses`))
    } else if (type !== messageTypes.broadcast) {
      this.leftOut(nsp)
      this.answer(pending)
    }
    this.end(pending)
  }

  private end({ id, timer, call }: Pending): void {
    timer.cancel()
    if (this.pending.delete(id)) this.parts.ended(call.request.nsp)
  }
}
