/**
 * A load process of the `upgrade` scenario, with many clients of one release. Each client writes increasing numbers to
 * its own keys and reads them back, watches the keys of a client of the other release, and contends for shared locks.
 * Like a user's program, it uses the exports of the package that is installed beside it.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { connect, isNitroError } from 'nitrostate/client'
import type { Client } from 'nitrostate/client'
import { hold } from './holder.ts'
import type { GroupCommand, GroupEvent, ReportViolation } from './messages.ts'
import { SequenceChecker } from './numbers.ts'

/** The process's argument, as JSON. */
export interface ClientGroupOptions {
  readonly endpoints: readonly string[]
  /** The prefix of the keys that these clients write. */
  readonly own: string
  /** The key prefix of the other release's clients. Each client here watches one of them. */
  readonly watched: string
  readonly clients: number
  /** A folder in which the holder of a lock creates a file named after the lock. */
  readonly holders: string
  /** Whether further clients, as many as there are members, read with `consistency: 'leased'`. */
  readonly readsLeased?: boolean
}

const keysEach = 5
const lockCount = 10
const writePauseMs = 400
const leasedPauseMs = 25
const lockPauseMs = 2_000

const { endpoints, own, watched, clients, holders, readsLeased } = JSON.parse(
  process.argv[2] ?? '{}',
) as ClientGroupOptions
let isStopping = false
let requests = 0
let grants = 0
let worstMs = 0
/** The write of this process that was acknowledged last. */
let newest: { readonly key: string; readonly number: number } | undefined

function emit(told: GroupEvent): void {
  process.send?.(told)
}

const wrong: ReportViolation = (about, what) => emit({ kind: 'wrong', about, what })

/** Retries a request until it succeeds. Each failure is a violation, since the client already retries by itself. */
async function ask<T>(what: string, request: () => Promise<T>, isTimed = true): Promise<T> {
  for (;;) {
    const startedMs = performance.now()
    try {
      const answer = await request()
      requests++
      if (isTimed) worstMs = Math.max(worstMs, performance.now() - startedMs)
      return answer
    } catch (error) {
      const told = isNitroError(error) ? `${error.code} (executed: ${error.executed}) ${error.message}` : String(error)
      wrong('requests', `${what} failed after ${(performance.now() - startedMs).toFixed(0)} ms: ${told}`)
      await delay(writePauseMs)
    }
  }
}

class LoadClient {
  /** The last acknowledged number. */
  last = 0
  readonly seen: SequenceChecker
  private readonly client: Client
  private readonly name: string
  private readonly watchedPrefix: string
  private lanes: Promise<void>[] = []

  constructor(client: Client, at: number) {
    this.client = client
    this.name = `${own}/${at}`
    this.watchedPrefix = `${watched}/${at}/`
    this.seen = new SequenceChecker(`the watch of ${this.name} on ${this.watchedPrefix}`, wrong)
  }

  /** Resolves when the watch is open. */
  async watch(): Promise<void> {
    const watch = this.client.store.watch({ prefix: this.watchedPrefix })
    await watch.opened
    void (async () => {
      for await (const { events } of watch) for (const { entry } of events) this.seen.add(Number(entry?.text()))
      wrong('watches', `${this.name}: the watch ended`)
    })().catch((error: unknown) => wrong('watches', `${this.name}: the watch failed: ${String(error)}`))
  }

  start(): void {
    this.lanes = [this.write(), this.lock()]
  }

  async stop(): Promise<void> {
    await Promise.all(this.lanes)
  }

  /** Reads back a number, which must be the last one written to its key. */
  async read(number: number): Promise<void> {
    if (number < 1) return
    const key = this.keyOf(number)
    const found = await ask(`get ${key}`, () => this.client.store.get(key))
    if (found?.text() !== String(number)) wrong('writes', `${key} is ${found?.text()}, acknowledged was ${number}`)
  }

  /** Reads all keys back. */
  async readAll(): Promise<void> {
    for (let back = 0; back < keysEach; back++) await this.read(this.last - back)
  }

  private async write(): Promise<void> {
    await delay(Math.random() * writePauseMs)
    while (!isStopping) {
      const number = this.last + 1
      const key = this.keyOf(number)
      await ask(`put ${key} ${number}`, () => this.client.store.put(key, String(number)))
      this.last = number
      newest = { key, number }
      await this.read(number - (number % keysEach))
      await delay(writePauseMs)
    }
  }

  private async lock(): Promise<void> {
    await delay(Math.random() * lockPauseMs)
    while (!isStopping) {
      const name = `lock-${Math.floor(Math.random() * lockCount)}`
      const lock = await ask(`lock ${name}`, () => this.client.sync.lock(name, { label: this.name }), false)
      grants++
      await hold(`${holders}/${name}`, this.name, wrong)
      if (lock.state === 'lost') wrong('locks', `${this.name} lost ${name}`)
      await ask(`unlock ${name}`, () => lock.unlock())
      await delay(lockPauseMs)
    }
  }

  private keyOf(number: number): string {
    return `${this.name}/${number % keysEach}`
  }
}

/** Reads what other clients have just written. Every few seconds it moves to a random member, which then needs a lease. */
async function readLeased(): Promise<void> {
  while (!isStopping) {
    const client = await connect({ endpoints, followLeader: false, connectTimeoutMs: 30_000 })
    for (const endMs = performance.now() + 3_000; performance.now() < endMs; await delay(leasedPauseMs)) {
      if (newest === undefined) continue
      const { key, number } = newest
      const found = await ask(`leased get ${key}`, () => client.store.get(key, { consistency: 'leased' }))
      if (!(Number(found?.text()) >= number))
        wrong('writes', `a leased read of ${key} gave ${found?.text()} after ${number}`)
    }
    await client.close()
  }
}

let readers: Promise<void>[] = []
const members = await Promise.all(
  Array.from(
    { length: clients },
    async (_, at) => new LoadClient(await connect({ endpoints, name: `${own}-${at}`, connectTimeoutMs: 30_000 }), at),
  ),
)
await Promise.all(members.map((member) => member.watch()))

async function handleCommand(order: GroupCommand): Promise<void> {
  switch (order.kind) {
    case 'write':
      for (const member of members) member.start()
      if (readsLeased === true) readers = endpoints.map(() => readLeased())
      return
    case 'stop':
      isStopping = true
      await Promise.all([...readers, ...members.map((member) => member.stop())])
      emit({ kind: 'stopped', last: members.map(({ last }) => last), requests, grants, worstMs })
      return
    case 'check': {
      const { lastWatched } = order
      await Promise.all(members.map(({ seen }, at) => seen.reach(lastWatched[at] ?? 0)))
      await Promise.all(members.map((member) => member.readAll()))
      const [events, repeated] = [members.map(({ seen }) => seen.count), members.map(({ seen }) => seen.repeated)]
      emit({ kind: 'checked', events: sum(events), repeated: sum(repeated) })
    }
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)

process.on('message', (order: GroupCommand) => void handleCommand(order))
// Exit with the parent script.
process.once('disconnect', () => process.exit(0))
emit({ kind: 'open' })
