/**
 * The workload of credentials and rights that end. One user after the other is added, connects to every member, loses
 * something, and goes on trying. A client without a login tries too, above all at members that have no state yet.
 */
import { flagNumbers } from '../../../../base/index.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import type { Account } from './account.ts'
import { Administrator, rootLogin } from './administrator.ts'
import { Holders } from './holders.ts'
import type { AccessKnobs } from './knobs.ts'

const retryMs = 300
const prepareMs = 30_000
const settleMs = 60_000

export class AccessWorkload {
  readonly cluster: Cluster
  readonly administrator: Administrator
  readonly holders: Holders
  readonly stranger: Account = { user: 'a stranger', role: '', endings: [] }
  /** The users who have lost something. */
  readonly former: Account[] = []
  /** A user with the role root who loses nothing, and so is valid in a backup. */
  lasting: Account | undefined
  private readonly everyMs: number
  private readonly random: SeededRandom
  private users = 0
  private busy = 0
  private isOver = false

  /** Must be made before the members start, and before the clients of other workloads. */
  constructor(cluster: Cluster, { accessEveryMs }: AccessKnobs) {
    this.cluster = cluster
    this.everyMs = accessEveryMs
    this.random = cluster.random.split('access')
    this.administrator = new Administrator(cluster)
    this.holders = new Holders(cluster)
    if (cluster.tls === undefined) cluster.guests.options = () => rootLogin
  }

  /** Enables authentication in a cluster without TLS. Lets time pass. */
  async prepare(): Promise<void> {
    const { administrator, cluster } = this
    if (cluster.tls !== undefined) return
    const untilMs = cluster.time.nowMs + prepareMs
    while (cluster.time.nowMs < untilMs) if (await cluster.answer(administrator.enable())) return
    cluster.violations.add('progress', 'authentication cannot be enabled')
  }

  start(): void {
    this.spawn(this.work())
  }

  endFaults(): void {
    this.isOver = true
  }

  /** Waits for the last requests. */
  async settle(): Promise<void> {
    if (await this.cluster.until(() => this.busy === 0, settleMs)) return
    this.cluster.violations.add('progress', 'the requests with old credentials do not end')
  }

  /** Connects a user to all members, ends something with `end`, and tries again on these connections and a new one. */
  async exercise(account: Account, end = () => this.administrator.endSomething(account)): Promise<void> {
    const { administrator, cluster, holders, random } = this
    const open = await holders.connectAll(account)
    const askAll = (count: number): Promise<unknown> => Promise.all(open.map((one) => holders.ask(one, count)))
    await Promise.all([askAll(1), ...open.map((one) => holders.watch(one))])
    await this.awaitLag()
    const kind = await end()
    if (kind !== undefined) {
      this.former.push(account)
      await Promise.all([administrator.record(account, kind), askAll(2)])
      await administrator.sleep(random.between(0, retryMs))
      await Promise.all([askAll(2), holders.visit(account, random.pick(cluster.names), 2)])
    }
    await Promise.all(open.map(({ client }) => client.close()))
  }

  /** Waits a while for a fault that cuts some member off, so that this member misses the next change. */
  private async awaitLag(): Promise<void> {
    const { administrator, cluster, everyMs, random } = this
    for (let leftMs = random.between(0, 2 * everyMs); leftMs > 0 && !this.isOver; leftMs -= retryMs) {
      const leaders = cluster.names.flatMap((name) => cluster.node(name)?.status().leader ?? [])
      if (new Set(leaders).size > 1) return
      await administrator.sleep(retryMs)
    }
  }

  private spawn(work: Promise<void>): void {
    this.busy++
    void work.finally(() => this.busy--)
  }

  private async work(): Promise<void> {
    const { administrator, random } = this
    const [lasting, first] = await Promise.all([this.nextUser(true), this.nextUser(random.chance(0.6))])
    this.lasting = lasting
    if (lasting !== undefined) this.spawn(this.visitMembers())
    for (let account = first; account !== undefined; account = await this.nextUser(random.chance(0.6))) {
      this.spawn(this.exercise(account))
      await administrator.sleep(this.everyMs * random.between(0.5, 1.5))
    }
  }

  /** Adds a user once the stricter checks are in force. Resolves with undefined if the faults end first. */
  private async nextUser(isRoot: boolean): Promise<Account | undefined> {
    const { administrator, cluster } = this
    const flag = `flag ${flagNumbers.access}`
    while (!this.isOver) {
      const isStrict = cluster.names.some((name) => cluster.node(name)?.status().active.includes(flag) === true)
      const account = isStrict ? await administrator.add(`user${++this.users}`, isRoot) : undefined
      if (account !== undefined) return account
      await administrator.sleep(retryMs)
    }
    return undefined
  }

  /** Begins after a token was issued, which shows that authentication is enabled. */
  private async visitMembers(): Promise<void> {
    const { administrator, cluster, former, holders, random, stranger } = this
    await administrator.record(stranger, 'authentication enabled')
    const visit = async (member: string, count: number): Promise<void> => {
      // This may be called within a member's code, which must return first.
      await administrator.sleep(0)
      const accounts = former.length === 0 ? [stranger] : [stranger, random.pick(former)]
      await Promise.all(accounts.map((account) => holders.visit(account, member, count)))
    }
    cluster.checkers.add({
      loaded: (member, { appliedIndex }) => {
        if (appliedIndex === 0 && !this.isOver) this.spawn(visit(member, 8))
      },
    })
    while (!this.isOver) {
      this.spawn(visit(random.pick(cluster.names), 2))
      await administrator.sleep(this.everyMs * random.between(0.5, 1.5))
    }
  }
}
