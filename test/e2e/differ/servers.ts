/** Runs a cluster of etcd or of NitroState behind one interface, so that one script can drive both. */
import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, TestProcess, freePorts, until } from '../harness/index.ts'
import { flags } from '../kubernetes/programs.ts'

/** The name of the member that can be added. */
export const newcomer = 'n4'

interface Processes {
  address(name: string): string
  peerUrl(name: string): string
  start(name: string): TestProcess
  /** To how many others a member is connected. */
  peersOf(name: string): Promise<number>
  close?(): Promise<void>
}

/** Whether the etcd on the PATH is older than a version such as 3.5.30. */
export function isEtcdBefore(version: string): boolean {
  const [own = ''] = /[\d.]+/.exec(spawnSync('etcd', ['--version'], { encoding: 'utf8' }).stdout ?? '') ?? []
  return own.localeCompare(version, 'en', { numeric: true }) < 0
}

async function etcdProcesses(directory: string, founders: readonly string[]): Promise<Processes> {
  mkdirSync(directory, { recursive: true })
  const names = [...founders, newcomer]
  const ports = await freePorts(2 * names.length)
  const address = (name: string) => `127.0.0.1:${ports[2 * names.indexOf(name)]}`
  const peerUrl = (name: string) => `http://127.0.0.1:${ports[2 * names.indexOf(name) + 1]}`
  const start = (name: string) => {
    const args = flags({
      name,
      'data-dir': join(directory, name),
      'log-level': 'error',
      logger: 'zap',
      'bcrypt-cost': 4,
      'listen-client-urls': `http://${address(name)}`,
      'advertise-client-urls': `http://${address(name)}`,
      'listen-peer-urls': peerUrl(name),
      'initial-advertise-peer-urls': peerUrl(name),
      'initial-cluster': (name === newcomer ? names : founders).map((one) => `${one}=${peerUrl(one)}`).join(','),
      'initial-cluster-state': name === newcomer ? 'existing' : 'new',
    })
    const environment = { PATH: process.env['PATH'] }
    return new TestProcess('etcd', args, { environment, logPath: join(directory, `${name}.log`) })
  }
  const peersOf = async (name: string) => {
    const metrics = await (await fetch(`http://${address(name)}/metrics`)).text()
    return metrics.match(/^etcd_network_active_peers\S+ 1$/gm)?.length ?? 0
  }
  return { address, peerUrl, start, peersOf }
}

async function ownProcesses(directory: string, founders: readonly string[]): Promise<Processes> {
  const cluster = await Cluster.make({ directory, founders, others: [newcomer], args: ['--etcd-compatible'] })
  return {
    address: (name) => cluster.at(name).address,
    peerUrl: (name) => `http://${cluster.at(name).address}`,
    start: (name) => cluster.start(name, name === newcomer ? { join: founders } : {}),
    peersOf: async (name) => (await cluster.members(name)).filter((one) => one.connected && one.name !== name).length,
    close: () => cluster.close(),
  }
}

export class Servers {
  readonly address: Processes['address']
  readonly peerUrl: Processes['peerUrl']
  private readonly processes: Processes
  private readonly started = new Map<string, TestProcess>()

  /** Starts a cluster of etcd and one of NitroState, and waits until both serve. */
  static async both(directory: string, founders: readonly string[]): Promise<[etcd: Servers, ours: Servers]> {
    const etcd = new Servers(await etcdProcesses(join(directory, 'etcd'), founders))
    const ours = new Servers(await ownProcesses(join(directory, 'ours'), founders))
    for (const servers of [etcd, ours]) servers.start(...founders)
    for (const servers of [etcd, ours]) await servers.healthy(...founders)
    return [etcd, ours]
  }

  private constructor(processes: Processes) {
    this.processes = processes
    this.address = (name) => processes.address(name)
    this.peerUrl = (name) => processes.peerUrl(name)
  }

  start(...names: string[]): void {
    for (const name of names) this.started.set(name, this.processes.start(name))
  }

  isRunning(name: string): boolean {
    return this.started.get(name)?.running === true
  }

  async kill(...names: string[]): Promise<void> {
    await Promise.all(names.map(async (name) => this.started.get(name)?.kill()))
  }

  async healthy(...names: string[]): Promise<void> {
    for (const name of names) {
      const why = () => this.started.get(name)?.tail() ?? ''
      await until(`${name} is healthy`, async () => (await this.get(name, '/health')).status === 200, { why })
    }
  }

  async hasPeers(name: string, count: number): Promise<void> {
    await until(`${name} has ${count} peers`, async () => (await this.processes.peersOf(name)) === count)
  }

  async get(name: string, path: string, init: RequestInit = {}) {
    const response = await this.fetch(name, path, init)
    return { status: response.status, text: await response.text() }
  }

  /** Calls a method in JSON, where ids of 64 bits stay exact. Resolves with the first answer, or with `code` and `message`. */
  async call(name: string, path: string, request: object = {}, headers: Record<string, string> = {}) {
    for await (const answer of this.stream(name, path, request, headers)) return answer
  }

  /** As `call`, but tries until the call succeeds. */
  ok(name: string, path: string, request: object = {}, headers: Record<string, string> = {}) {
    return until(`${name} answers ${path}`, async () => {
      const answer = await this.call(name, path, request, headers)
      if (answer.code !== undefined) throw new Error(answer.message)
      return answer
    })
  }

  async *stream(name: string, path: string, request: object, headers: Record<string, string> = {}) {
    const response = await this.fetch(name, `/v3/${path}`, { method: 'POST', body: JSON.stringify(request), headers })
    let rest = ''
    for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + text).split('\n')
      rest = lines.pop()
      yield* lines.map(answerOf)
    }
    if (rest !== '') yield answerOf(rest)
  }

  async close(): Promise<void> {
    await this.kill(...this.started.keys())
    await this.processes.close?.()
  }

  /** Takes a new connection each time, because an idle one may belong to a process that was killed. */
  private fetch(name: string, path: string, init: RequestInit): Promise<Response> {
    const headers = new Headers(init.headers)
    headers.set('connection', 'close')
    return fetch(`http://${this.address(name)}${path}`, { ...init, headers, signal: AbortSignal.timeout(180_000) })
  }
}

function answerOf(line: string) {
  const answer = JSON.parse(line)
  if (answer.error === undefined && answer.code === undefined) return answer.result ?? answer
  const { code, grpc_code, message } = typeof answer.error === 'object' ? answer.error : answer
  return { code: code ?? grpc_code, message }
}
