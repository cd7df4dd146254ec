/**
 * The simulator's workload for deployed WebAssembly modules. Callers deploy, roll back, remove and call editions of the
 * probe module, through nodes and clients, while nodes fail and their engines are slow or fail. After the faults a new
 * edition must answer on every member.
 */
import { isNitroError, messageOf, present } from '../../../../base/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import { ModuleResultChecker } from './result-checker.ts'
import type { Request } from './result-checker.ts'
import { ModuleLog, programNames } from './log.ts'
import type { Change, Reports } from './log.ts'
import type { ClusterClient } from '../../../../src/testing/cluster/cluster-options.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { Knobs } from '../../knobs.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { ModuleCoverage } from './module-coverage.ts'
import type { ModuleRow } from '../../coverage-table/module-rows.ts'
import { invalidProbe, probe, tooManyIterations } from './probe.ts'
import type { ProbeResult } from './probe.ts'
import { exemptIn } from '../../coverage-table/coverage.ts'

type Target = Pick<Client, 'admin' | 'leases' | 'programs' | 'store'>

/** A deploy may have to wait until the previous one has become active, by a clock that may be slow. */
const settleMs = 60_000
const callMs = 10_000
const retryMs = 200
/** This many calls that run out of fuel exceed the fuel of one entry. */
const burst = 6
const strayKeys = ['../outside', '/outside', '../probe2/count', '..', '', '\0mhprobe', 'a/../../outside']
const rowsOfCodes: Readonly<Record<string, ModuleRow>> = {
  OutOfFuel: 'module: out of fuel',
  ReadOnly: 'module: query not let write',
  PermissionDenied: 'module: lease of another not ended',
  UnknownProgram: 'module: unknown program',
}

export class ModuleWorkload {
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private readonly random: SeededRandom
  private readonly report: Reports = (property, what) => this.cluster.violations.add(property, what)
  private readonly log = new ModuleLog(this.report)
  private readonly answers: ModuleResultChecker
  /** The editions whose deploys have returned. */
  private readonly deployed: number[] = []
  private editions = 0
  private ids = 0
  private isOver = false

  constructor(cluster: Cluster, knobs: Knobs) {
    this.cluster = cluster
    this.knobs = knobs
    this.answers = new ModuleResultChecker(this.log, this.report, exemptIn(cluster.coverage))
    this.random = cluster.random.split('module work')
  }

  /** Makes the callers, which also know nodes that may be added later. */
  start(laterNames: readonly string[]): void {
    const { cluster, knobs, random } = this
    if (knobs.moduleCallers === 0) return
    for (const one of [this.log, this.answers, new ModuleCoverage(cluster.coverage)]) cluster.checkers.add(one)
    for (let i = 1; i <= knobs.moduleCallers; i++)
      void this.work(cluster.client(`prober${i}`, laterNames, random.chance(0.5)))
  }

  /** Ends the fault phase: callers send no new requests, and engines stop failing. */
  endFaults(): void {
    this.isOver = true
    for (const name of this.cluster.names) this.cluster.member(name).engineFaults = undefined
  }

  private async work(process: ClusterClient): Promise<void> {
    const { cluster, knobs, random } = this
    let client: Client | undefined
    for (;;) {
      await new Promise<void>((go) => void process.life.scheduler.after(random.between(0, 2 * knobs.moduleEveryMs), go))
      if (client === undefined && !this.isOver) await process.connect().then((one) => (client = one), expected)
      if (this.isOver) return
      for (const name of cluster.names) cluster.member(name).engineFaults = knobs.engineFaults
      const target = random.chance(0.5) ? cluster.node(random.pick(cluster.names)) : client
      // The response is not awaited, because a killed node never sends one.
      if (target !== undefined) this.ask(target, random.pick(programNames)).catch(expected)
    }
  }

  private async ask(target: Target, name: string): Promise<unknown> {
    const { knobs, random } = this
    const isThere = this.log.changesOf(name).at(-1)?.edition !== undefined
    if (random.chance(isThere ? knobs.moduleChangeRate : 0.5)) return this.change(target, name, isThere)
    const timeoutMs = random.pick([100, 2_000, callMs])
    const call = (method: Request['method'], more = {}): Promise<unknown> =>
      this.request(target, { name, method, isQuery: false }, more, timeoutMs)
    const lot = random.between(0, 1)
    if (lot < 0.35)
      return this.request(target, { name, method: lot < 0.3 ? 'read' : 'add', isQuery: true }, {}, timeoutMs)
    if (lot < 0.7) return call('add')
    if (lot < 0.8) return call('put', { key: random.pick(strayKeys) })
    if (lot < 0.85) return call('lease', { key: `leased/${this.ids}` })
    if (lot < 0.9) return call('loop', { n: random.pick([1, tooManyIterations / 10]) })
    if (lot < 0.93) return call('loop', { n: knobs.endlessLoops ? 0 : tooManyIterations })
    if (lot < 0.95) {
      const calls = Array.from({ length: burst }, () => call('loop', { n: tooManyIterations }))
      return Promise.all([...calls, call('add')])
    }
    const { id } = await target.leases.grant({ ttlMs: 2_000 })
    await target.store.put(`${name}-neighbour/${id}`, '', { lease: id })
    return call('revoke', { n: id })
  }

  private async change({ admin }: Target, name: string, isThere: boolean): Promise<void> {
    const { cluster, random } = this
    const lot = isThere ? random.between(0, 1) : 0
    const options = { timeoutMs: callMs }
    if (lot < 0.5) return this.deploy(admin, name, callMs)
    if (lot < 0.75) return admin.rollbackProgram(name, options).then(() => cluster.coverage.hit('module: rolled back'))
    if (lot < 0.85) return admin.removeProgram(name, options).then(() => cluster.coverage.hit('module: removed'))
    try {
      await admin.deployProgram(name, invalidProbe(random), options)
      this.report('the version in force answers', `an invalid module was deployed as ${name}`)
    } catch (error) {
      if (!isNitroError(error, 'InvalidModule')) throw error
      cluster.coverage.hit('module: invalid one refused')
    }
  }

  private async deploy(admin: Target['admin'], name: string, timeoutMs: number): Promise<void> {
    const edition = ++this.editions
    await admin.deployProgram(name, probe(edition), { timeoutMs })
    this.deployed.push(edition)
    this.cluster.coverage.hit('module: deployed')
  }

  /** Rejects unless the method has run. */
  private async request(
    { programs }: Target,
    what: Pick<Request, 'name' | 'method' | 'isQuery'>,
    more: Omit<Request['args'], 'id'>,
    timeoutMs: number,
  ): Promise<void> {
    const { answers, cluster } = this
    const { isQuery, method, name } = what
    const mayLag = isQuery && this.random.chance(0.3)
    const args = { ...more, id: ++this.ids }
    const request = { ...what, args, after: mayLag ? [] : [...this.deployed] }
    try {
      const found = await (isQuery
        ? programs.query(name, method, args, { timeoutMs, consistency: mayLag ? 'committed' : 'linearizable' })
        : programs.call(name, method, args, { timeoutMs }))
      answers.got(request, { found: found as ProbeResult })
      cluster.coverage.hit(isQuery ? 'module: query answered' : 'module: call answered')
    } catch (error) {
      if (!isNitroError(error)) throw error
      const hasRun = error.code === 'ProgramError'
      const code = hasRun ? String(error.details['code']) : error.code
      const row = rowsOfCodes[code]
      if (row !== undefined) cluster.coverage.hit(row)
      if (hasRun || code === 'InvalidModule' || code === 'UnknownMethod') return answers.failedWith(request, code)
      answers.got(request, { code, mayHaveRun: error.executed !== 'no' })
      throw error
    }
  }

  /** After the faults: a new edition answers on every member, and the leases of modules end. */
  async settle(): Promise<void> {
    const { cluster, knobs, random } = this
    if (knobs.moduleCallers === 0) return
    const nodeOf = (name: string): Target => present(cluster.node(name), name)
    const attempt = async (name: string): Promise<void> => {
      await this.deploy(nodeOf(random.pick(cluster.names)).admin, name, settleMs)
      for (const node of cluster.names) {
        await this.request(nodeOf(node), { name, method: 'add', isQuery: false }, {}, callMs)
        await this.request(nodeOf(node), { name, method: 'read', isQuery: true }, {}, callMs)
      }
      const { history } = cluster.watched
      const [left] = history.range(`${name}/leased/`, `${name}/leased0`, history.revision)
      if (left !== undefined) throw new Error(`${left.key} outlives its lease`)
    }
    for (const endMs = cluster.time.nowMs + settleMs; ; await cluster.run(retryMs)) {
      const why = await cluster.answer(Promise.all(programNames.map(attempt)), settleMs).then(() => '', messageOf)
      if (why === '') return
      if (cluster.time.nowMs >= endMs) return this.report('modules answer', `after the faults: ${why}`)
    }
  }

  /** Calls a cluster that was restored at a revision. It must go on with the editions and the counts of that revision. */
  async restored({ programs }: Target, revision: number): Promise<void> {
    const { cluster, log, report } = this
    for (const name of programNames) {
      // A program that had not answered by then may still be waiting for its first version to become active.
      const last = [...log.counted.values()].findLast((one) => one.name === name && one.revision <= revision)
      const isRemoved = (one: Change): boolean => one.edition === undefined && one.revision <= revision
      if (last === undefined || (log.changesOf(name).findLast(isRemoved)?.revision ?? 0) > last.revision) continue
      const { count, edition, time } = (await programs.call(name, 'add', { id: 0 })) as ProbeResult
      const due = log.inForce(name, revision, time)?.edition
      const calls = log.countAt(name, revision)
      if (edition !== due)
        report('the version in force answers', `restored: ${name} has edition ${edition}, not ${due}`)
      if (count !== calls) report('modules count each call once', `restored: ${name} finds ${count} of ${calls} calls`)
      cluster.coverage.hit('module: called after a restore')
    }
  }
}

function expected(error: unknown): void {
  if (!isNitroError(error)) throw error
}
