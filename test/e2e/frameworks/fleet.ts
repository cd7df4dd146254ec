/** Runs a recipe of the manual as three replicas, through a first start, a rebuild, a rolling deploy and a disk that fails. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, freePorts, sleep, until, within } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import type { Folder } from '../toolchains/workspace.ts'

/** An application that answers `POST /visits` with the result of `store.add('visits', 1)`, and keeps its files in `data`. */
export interface Recipe {
  readonly project: Folder
  /** A shell line that runs before the first start, and again for the rebuild. */
  readonly build?: string
  /** The command of one replica. It gets `PORT`, `DISCOVER` and `JOIN_SECRET`. */
  readonly start: string
}

const all = [0, 1, 2]
const timeoutMs = 120_000

export function readProgram(name: string): string {
  return readFileSync(new URL(`programs/${name}`, import.meta.url), 'utf8')
}

export class Fleet {
  readonly urls: string[]
  /** The visits that were answered. */
  visits = 0
  private readonly recipe: Recipe
  private readonly peerPorts: number[]
  private readonly secret = randomBytes(32).toString('hex')
  private readonly replicas: ReturnType<Folder['start']>[] = []
  /** The replicas that a load balancer would send requests to. */
  private readonly ready = new Set<number>()
  private readonly pending = all.map(() => new Set<Promise<unknown>>())

  private constructor(recipe: Recipe, ports: number[]) {
    this.recipe = recipe
    this.urls = ports.slice(0, 3).map((port) => `http://127.0.0.1:${port}`)
    this.peerPorts = ports.slice(3)
  }

  static async of(recipe: Recipe): Promise<Fleet> {
    return new Fleet(recipe, await freePorts(6))
  }

  url(index: number): string {
    return this.urls[index]
  }

  output(index: number): string {
    return this.replicas[index]?.output().slice(-3000) ?? ''
  }

  /** Resolves when the replica is ready. */
  async start(index: number): Promise<void> {
    const discover = this.peerPorts.map((port) => `127.0.0.1:${port}`).join(',')
    const variables = `PORT=${new URL(this.url(index)).port} DISCOVER=${discover} JOIN_SECRET=${this.secret}`
    const replica = (this.replicas[index] = this.recipe.project.start(`${variables} exec ${this.recipe.start}`))
    const answers = async (): Promise<boolean> => {
      const response = await fetch(`${this.url(index)}/visits`, { signal: AbortSignal.timeout(timeoutMs) })
      await response.text()
      return response.status < 500
    }
    const limit = { timeoutMs, why: () => this.output(index) }
    await until(`replica ${index} is ready`, () => !replica.isRunning() || answers(), limit)
    expect(replica.isRunning(), () => `replica ${index} has ended:\n${this.output(index)}`)
    this.ready.add(index)
  }

  async stop(index: number): Promise<void> {
    this.ready.delete(index)
    this.replicas[index].child.kill('SIGTERM')
    await this.expectExit(index, 0)
  }

  /** Returns the number of the visit. */
  visit(index: number): Promise<number> {
    return this.send(index, false).answered
  }

  /** Each replica must count on from the visits that were answered. */
  async expectAllVisits(): Promise<void> {
    for (const index of all) {
      const count = await this.visit(index)
      expect(count === this.visits, `replica ${index} counts ${count} visits of ${this.visits}`)
    }
  }

  /** Sends visits to the ready replicas while `work` runs. None of them may fail. */
  async underLoad(work: () => Promise<void>): Promise<string> {
    const failures: string[] = []
    const before = this.visits
    const state = { isWorking: true }
    const visitors = all.map(async (index) => {
      for (; state.isWorking; await sleep(20))
        if (this.ready.has(index)) await this.visit(index).catch((error) => failures.push(error.message))
    })
    await work().finally(() => (state.isWorking = false))
    await Promise.all(visitors)
    expect(failures.length === 0, `${failures.length} requests have failed; the first: ${failures[0]}`)
    return `${this.visits - before} requests`
  }

  /** Stops a replica that has just been sent requests, and starts its successor on an empty disk. */
  async replace(index: number): Promise<void> {
    // The pause of `preStop` lets the load balancer stop making connections before the signal.
    this.ready.delete(index)
    await Promise.allSettled(this.pending[index])
    const agent = new Agent({ keepAlive: true })
    const sendSome = () => Array.from({ length: 10 }, () => this.send(index, agent))
    await Promise.all(sendSome().map(({ answered }) => answered))
    const last = sendSome()
    await Promise.all(last.map(({ sent }) => sent))
    await Promise.all([this.stop(index), ...last.map(({ answered }) => answered)])
    for (const port of this.peerPorts)
      if (!(await isOpen(port))) rmSync(join(this.recipe.project.path, 'data', String(port)), { recursive: true })
    await this.start(index)
  }

  /** From now on, no file of the replica can grow. Its process must end at the next write of the cluster. */
  async failDisk(index: number): Promise<void> {
    this.ready.delete(index)
    await Promise.allSettled(this.pending[index])
    execFileSync('prlimit', ['--pid', String(this.replicas[index].child.pid), '--fsize=1:unlimited'])
    await this.expectExit(index, 1)
  }

  async kill(): Promise<void> {
    for (const replica of this.replicas) replica?.kill()
    await Promise.all(this.replicas.map((replica) => replica.ended))
  }

  private async expectExit(index: number, wanted: number): Promise<void> {
    const code = await within(timeoutMs, `replica ${index} ends`, this.replicas[index].ended)
    expect(code === wanted, () => `replica ${index} has ended with ${code}:\n${this.output(index)}`)
  }

  private send(index: number, agent: Agent | false) {
    const outgoing = request(`${this.url(index)}/visits`, { method: 'POST', agent }).end()
    const answered = once(outgoing, 'response').then(async ([response]) => {
      const body = await text(response)
      expect(response.statusCode < 300, () => `replica ${index} has answered ${body}\n${this.output(index)}`)
      this.visits++
      return JSON.parse(body).value as number
    })
    const forget = (): boolean => this.pending[index].delete(answered)
    this.pending[index].add(answered)
    answered.then(forget, forget)
    return { sent: new Promise((resolve) => outgoing.once('finish', resolve).once('close', resolve)), answered }
  }
}

async function isOpen(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  const connected = once(socket, 'connect').then(() => true)
  return connected.catch(() => false).finally(() => socket.destroy())
}

/** `more` makes further checks on the three running replicas. */
export async function checkRecipe(
  report: Report,
  recipe: Recipe,
  more?: (fleet: Fleet) => Promise<void>,
): Promise<void> {
  const fleet = await Fleet.of(recipe)
  const buildAndStart = async (): Promise<void> => {
    if (recipe.build !== undefined) await recipe.project.run(recipe.build)
    await Promise.all(all.map((index) => fleet.start(index)))
  }
  const steps: Record<string, () => Promise<string | void>> = {
    'three replicas share their data from the first start on': buildAndStart,
    'the data outlasts a stop of all replicas and a rebuild': async () => {
      await Promise.all(all.map((index) => fleet.stop(index)))
      await buildAndStart()
    },
    'no request fails while each replica is replaced by one with an empty disk': () =>
      fleet.underLoad(async () => {
        for (const index of all) await fleet.replace(index)
      }),
    'a replica whose disk fails ends its process, and comes back while the others serve': () =>
      fleet.underLoad(async () => {
        await fleet.failDisk(0)
        await fleet.start(0)
      }),
  }
  try {
    await recipe.project.run('rm -rf data')
    for (const [name, step] of Object.entries(steps)) {
      const hasPassed = await report.check(name, async () => {
        const remark = await step()
        await fleet.expectAllVisits()
        return remark
      })
      if (!hasPassed) return
    }
    await more?.(fleet)
  } finally {
    await fleet.kill()
  }
}
