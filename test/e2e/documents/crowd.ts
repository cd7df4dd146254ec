/**
 * Tests fifty devices that edit documents while each server in turn, and ten of the devices, are killed. Other clients
 * meanwhile make so many edits that the history of ordinary keys would be compacted if document updates counted towards
 * it.
 */
import { join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { PausedWatch } from './paused-watch.ts'
import { Program } from './program.ts'
import type { DevicesOptions, DevicesCommand, DevicesEvent, Digests, WriteSummary } from './programs/devices.ts'
import type { TypistsOptions, TypistsCommand } from './programs/typists.ts'

const names = ['n1', 'n2', 'n3']
const processes = 10
const devicesEach = 5
const rooms = 7
/** The processes to kill, each after a different server. */
const killed = [2, 7]
const typists = 2
const documentsEach = 500
const changesEach = 150
const strongKeys = 100
/** How long a server stays down, and the pause before the next one is killed. */
const phaseMs = 2_000
/** On a busy machine Node alone takes seconds to start. */
const hangTimeoutMs = 120_000

/** The devices of one process, across its restarts. */
class Devices {
  /** The committed changes, by document. */
  readonly anchored = new Map<string, Set<string>>()
  readonly refused: string[] = []
  private life = 0
  private readonly options: Omit<DevicesOptions, 'life'>
  private program: Program<DevicesCommand, DevicesEvent>

  constructor(options: Omit<DevicesOptions, 'life'>) {
    this.options = options
    this.program = this.start()
  }

  private start(): Program<DevicesCommand, DevicesEvent> {
    const options: DevicesOptions = { ...this.options, life: this.life++ }
    return new Program('devices', options, (said: DevicesEvent) => {
      if ('refused' in said) return void this.refused.push(`${said.document}: ${said.refused}`)
      const items = this.anchored.get(said.document) ?? new Set()
      this.anchored.set(said.document, items.add(said.anchored))
    })
  }

  ask<T>(order: DevicesCommand): Promise<T> {
    return this.program.ask<T>(order)
  }

  /** Kills the process, and restarts it on the devices' stored data. */
  async dieAndReturn(): Promise<void> {
    await this.program.kill()
    this.program = this.start()
    await this.ask({ kind: 'write' })
  }

  kill(): Promise<void> {
    return this.program.kill()
  }
}

interface Board {
  readonly items: readonly string[]
  readonly text: string
  readonly count: number
}

/** Checks that every change was applied once and completely, and that no committed change is missing. */
async function compare(client: Client, key: string, devices: readonly Devices[]): Promise<number> {
  const reading = await client.store.doc(key)
  const { items, text, count } = reading.value() as unknown as Board
  await reading.close()
  const there = new Set(items)
  expect(there.size === items.length, () => `${key} has ${items.length - there.size} items twice`)
  expect(count === items.length && text.length === count, () => `${key}: ${count}, ${items.length}, ${text.length}`)
  const lost = devices.flatMap(({ anchored }) => [...(anchored.get(key) ?? [])].filter((item) => !there.has(item)))
  expect(lost.length === 0, () => `${key} lacks ${lost.length} anchored changes: ${lost.slice(0, 9).join(' ')}`)
  return items.length
}

export async function crowd(report: Report, cluster: Cluster, directory: string): Promise<void> {
  const endpoints = cluster.endpoints(names)
  const client = await cluster.client(names)
  report.section(`${processes * devicesEach} devices, while servers and devices are killed`)
  const watch = new PausedWatch(endpoints, 'strong/')
  const put = (value: string): Promise<unknown> => client.store.put('strong/key', value, { timeoutMs: hangTimeoutMs })
  await until('the watch is open', async () => (await put('first'), watch.seen.includes('first')), {
    timeoutMs: hangTimeoutMs,
  })
  const devices = Array.from({ length: processes }, (_, at) => {
    const numbers = Array.from({ length: devicesEach }, (_none, next) => at * devicesEach + next)
    return new Devices({ endpoints, folder: join(directory, 'devices'), numbers, rooms })
  })
  const options = (at: number): TypistsOptions => ({ endpoints, prefix: `typed/${at}`, documents: documentsEach })
  const typing = Array.from({ length: typists }, (_, at) => new Program<TypistsCommand>('typists', options(at)))
  try {
    watch.pause()
    const { revision: before } = await client.store.put('strong/key', '0')
    const startedMs = performance.now()
    const typed = Promise.all(typing.map((program) => program.ask<number>({ each: changesEach })))
    typed.catch(() => undefined)
    await Promise.all(devices.map((some) => some.ask({ kind: 'write' })))

    const isWhole = await report.check(
      'each server is killed in turn, and two processes of devices, and work goes on',
      async () => {
        for (const [at, name] of names.entries()) {
          await cluster.server(name).kill()
          await devices[killed[at] ?? -1]?.dieAndReturn()
          await put(`without ${name}`)
          await sleep(phaseMs)
          await cluster.start(name).wrote(/"msg":"ready"/, hangTimeoutMs)
        }
      },
    )
    if (!isWhole) return

    await report.check(
      'a watch of strong keys was away for 150,000 updates of documents, and misses nothing',
      async () => {
        const updates = (await typed).reduce((sum, some) => sum + some, 0)
        expect(updates >= 150_000, `only ${updates} updates`)
        const seconds = (performance.now() - startedMs) / 1000
        for (let number = 1; number <= strongKeys; number++) await put(String(number))
        const { revision } = await client.store.put('strong/key', 'last')
        watch.resume()
        await watch.sees('last')
        const expected = ['0', ...names.map((name) => `without ${name}`)]
        for (let number = 1; number <= strongKeys; number++) expected.push(String(number))
        const seen = watch.seen.slice(watch.seen.indexOf('0'))
        expect(seen.join() === [...expected, 'last'].join(), () => `it saw ${seen.join()}`)
        return `${updates} updates in ${seconds.toFixed(0)} s, ${revision - before} revisions`
      },
    )

    await report.check('every change comes into the log, and none is refused', async () => {
      const rested = await Promise.all(devices.map((some) => some.ask<WriteSummary>({ kind: 'rest' })))
      const refused = devices.flatMap((some) => some.refused)
      expect(refused.length === 0, () => refused.slice(0, 9).join('\n'))
      return `${rested.reduce((sum, { changes }) => sum + changes, 0)} changes`
    })
    await report.check('every anchored change is there, once and whole', async () => {
      const keys = ['board', ...Array.from({ length: rooms }, (_, room) => `room/${room}`)]
      const counts = await Promise.all(keys.map((key) => compare(client, key, devices)))
      return `${counts.join(', ')} changes`
    })
    await report.check('all devices have one value of each document', async () => {
      const { revision } = await client.store.put('strong/key', 'over')
      const digests = await Promise.all(devices.map((some) => some.ask<Digests>({ kind: 'read', revision })))
      const values = new Map<string, Set<string>>()
      for (const [key, digest] of digests.flat()) values.set(key, (values.get(key) ?? new Set()).add(digest))
      const differing = [...values].filter(([, found]) => found.size > 1).map(([key, { size }]) => `${key}: ${size}`)
      expect(values.size === rooms + 1 && differing.length === 0, () => `different values of ${differing.join(', ')}`)
    })
    await report.check('state hashes of the servers are equal', () => cluster.hashesAgree(names, hangTimeoutMs))
  } finally {
    watch.close()
    await Promise.all([...devices, ...typing].map((one) => one.kill()))
  }
}
