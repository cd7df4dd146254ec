/** One replica as a process: an application that calls `openNode`, or `nitrostate server` with the same options. */
import { rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { NodeStatus } from '../../../src/api/index.ts'
import { type Client, connect, ownerOf } from '../../../src/index.ts'
import { ServerProcess, expect, mainPath, nitrostate, root, until } from '../harness/index.ts'

export type Kind = 'openNode' | 'server'
/** Options of `openNode`. Those that are undefined are left out. */
export type Options = Readonly<Record<string, string | number | boolean | Readonly<Record<string, string>> | undefined>>

/** It is JavaScript, because the replicas load it without a compiler. */
export const resolverUrl = new URL('resolver.mjs', import.meta.url).href
const withResolver = { NODE_OPTIONS: `--import=${resolverUrl}` }

export class Replica {
  host: string
  options: Options
  /** The words that run the process in a network namespace. */
  wrapper: readonly string[] = []
  /** All processes of this replica, the latest first. */
  readonly processes: ServerProcess[] = []
  readonly dataDir: string
  readonly kind: Kind
  private readonly port: number

  constructor(kind: Kind, dataDir: string, host: string, port: number, options: Options) {
    this.kind = kind
    this.dataDir = dataDir
    this.host = host
    this.port = port
    this.options = options
  }

  get address(): string {
    return `${this.host}:${this.port}`
  }

  get process(): ServerProcess {
    expect(this.processes[0] !== undefined, `${this.host} was never started`)
    return this.processes[0]
  }

  start(): this {
    const options = { dataDir: this.dataDir, listen: this.address, ...this.options }
    const command =
      this.kind === 'server'
        ? { main: join(root, 'dist/src/cli/main.js'), args: this.flagsOf(options) }
        : {
            main: join(root, 'test/e2e/replicas/application.mjs'),
            words: [],
            args: [join(root, 'dist/src/index.js'), JSON.stringify(options)],
          }
    const environment = { ...withResolver, E2E_HOST: this.host }
    this.processes.unshift(
      new ServerProcess({ ...command, environment, wrapper: this.wrapper, logPath: `${this.dataDir}.log` }),
    )
    return this
  }

  /** Writes secrets to files, as the server wants them. */
  private flagsOf(options: Options): string[] {
    return Object.entries(options).flatMap(([name, value]) => {
      if (value === undefined) return []
      const flag = `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
      if (typeof value === 'object')
        return [
          flag,
          Object.entries(value)
            .map((pair) => pair.join('='))
            .join(','),
        ]
      if (!name.endsWith('Secret')) return [flag, String(value)]
      writeFileSync(`${this.dataDir}.${name}`, `${value}\n`)
      return [flag, `${this.dataDir}.${name}`]
    })
  }

  /** Sends SIGTERM, and fails unless the process ends cleanly. */
  async stop(): Promise<void> {
    void this.process.stop()
    const { code } = await this.process.end()
    expect(code === 0, () => `the exit code is ${code}: ${this.tail()}`)
  }

  /** Kills the process and deletes its directory. */
  async wipe(): Promise<void> {
    await this.process.kill()
    rmSync(this.dataDir, { recursive: true, force: true })
  }

  /** Waits for the end of the process with this error, and with an exit code after which systemd restarts it. */
  async endsWith(error: string, timeoutMs?: number): Promise<void> {
    const { code } = await this.process.end(timeoutMs)
    const isExpected = code === 1 && this.process.stderr.includes(`error: ${error}: `)
    expect(isExpected, () => `expected ${error} and exit code 1, got exit code ${code}: ${this.tail()}`)
  }

  /** Why the replica is not ready, according to `/readyz` or to its application's first `ready()`; empty if it is ready. */
  async waiting(): Promise<string> {
    if (this.kind === 'server') {
      const { status, body } = await this.probe('/readyz')
      return status === 200 ? '' : body.trim()
    }
    const { stderr } = this.process
    return stderr.includes('the application serves') ? '' : (stderr.match(/^ready\(\): .*/gm)?.at(-1) ?? 'starting')
  }

  async ready(): Promise<void> {
    const isOver = async (): Promise<boolean> => !this.process.running || (await this.waiting()) === ''
    await until(`${this.host} is ready`, isOver, { timeoutMs: 120_000, everyMs: 250, why: () => this.tail() })
    expect(this.process.running, () => `ended before it was ready: ${this.tail()}`)
  }

  /** Waits until both the log and the readiness check give a reason that matches, and returns the latter. */
  async waitsFor(reason: RegExp): Promise<string> {
    await this.process.wrote(new RegExp(`^\\{.*(?:${reason.source})`, 'm'))
    if (this.kind === 'server') expect((await this.probe('/livez')).status === 200, '/livez fails while it waits')
    return until(`the readiness check says ${reason}`, async () => {
      const waiting = await this.waiting()
      expect(reason.test(waiting), `it says "${waiting}"`)
      return waiting
    })
  }

  /** Like the probes of Kubernetes, this does not verify the certificate. */
  private probe(path: string): Promise<{ readonly status: number | undefined; readonly body: string }> {
    return new Promise((resolve, reject) => {
      const options = { rejectUnauthorized: false, signal: AbortSignal.timeout(10_000) }
      get(`https://${this.address}${path}`, options, (response) => {
        text(response).then((body) => resolve({ status: response.statusCode, body }), reject)
      }).once('error', reject)
    })
  }

  /** Uses this replica with the rights of the cluster's owner. */
  async asOwner<T>(run: (client: Client) => Promise<T>): Promise<T> {
    const client = await connect({ endpoints: [this.address], owner: await ownerOf(this.dataDir) })
    try {
      return await run(client)
    } finally {
      await client.close()
    }
  }

  status(): Promise<NodeStatus> {
    return this.asOwner((client) => client.admin.status())
  }

  /** Runs a command with this replica's `--data-dir`. It must succeed. */
  async command(...words: string[]): Promise<string> {
    const { code, out, err } = await nitrostate([...words, '--data-dir', this.dataDir], '', mainPath, withResolver)
    expect(code === 0, `nitrostate ${words.join(' ')}: exit code ${code}\n${err}`)
    return out
  }

  tail(): string {
    return `${this.dataDir}.log\n${this.process.tail(5)}`
  }
}
