/**
 * Records what real clients are told, and gives it to the simulator's checkers at the end. The simulator reads the
 * true history inside its nodes; here each member tells its history through a watch.
 */
import type { Client } from '../../../src/client/index.ts'
import { Checkers } from '../../simulator/checkers/checker.ts'
import type { Final } from '../../simulator/checkers/checker.ts'
import type { Fact, KnownRevisions, ReadFact } from '../../simulator/checkers/facts.ts'
import { AcknowledgedKept } from '../../../src/testing/checkers/store/acknowledged-kept.ts'
import { ExactlyOnce } from '../../../src/testing/checkers/store/exactly-once.ts'
import { Linearizable } from '../../../src/testing/checkers/store/linearizable.ts'
import { OneHistory } from '../../simulator/checkers/store/one-history.ts'
import { ReadsAgree } from '../../simulator/checkers/store/reads-agree.ts'
import { RevisionsRise } from '../../../src/testing/checkers/store/revisions-rise.ts'
import { TransactionsAtomic } from '../../simulator/checkers/store/transactions-atomic.ts'
import { WatchGuarantees } from '../../simulator/checkers/store/watch-guarantees.ts'
import { Violations } from '../../../src/testing/checkers/violations.ts'
import { Coverage } from '../../simulator/coverage-table/coverage.ts'
import { History } from '../../../src/testing/history/history.ts'
import type { Operation } from '../../../src/testing/history/history.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import type { StoreWorld } from '../../simulator/workloads/store/operation.ts'
import type { SharedState } from '../../simulator/workloads/store/shared-state.ts'
import type { Cluster } from '../harness/index.ts'
import { hangTimeoutMs } from '../harness/wait.ts'

/** The part of the store's history that a record covers. */
export interface Scope {
  /** None of the covered keys may exist before this revision. */
  readonly fromRevision: number
  readonly covers: (key: string) => boolean
}

export class RunRecord implements StoreWorld {
  readonly history = new History()
  readonly scope: Scope
  readonly random: SeededRandom
  readonly coverage = new Coverage()
  readonly violations = new Violations()
  readonly fewSessions = false
  readonly refusals = []
  /** The operations of this scenario use no other part of the shared state. */
  readonly shared = { known: (): KnownRevisions => ({ revision: this.revision, compactRevision: 0 }) } as SharedState
  /** The newest revision that a client was told. */
  revision = 0
  private readonly facts: Fact[] = []
  private values = 0

  constructor(seed = 'partitions', scope: Scope = { fromRevision: 1, covers: () => true }) {
    this.random = new SeededRandom(seed)
    this.scope = scope
  }

  note({ revision = 0 }: Operation): void {
    this.revision = Math.max(this.revision, revision)
  }

  tell(fact: Fact): void {
    if (fact.kind !== 'read') this.facts.push(fact)
    else if (fact.asked === 0 || fact.asked >= this.scope.fromRevision) this.facts.push(withinScope(fact, this.scope))
    if (fact.kind === 'write') this.revision = Math.max(this.revision, fact.revision)
  }

  freshValue(): string {
    return `v${++this.values}`
  }

  nowMs(): number {
    return performance.now()
  }

  /** Runs the checkers once all clients have stopped, and resolves with the violations. */
  async check(cluster: Cluster, client?: Client): Promise<readonly string[]> {
    const { history, violations } = this
    const checkers = new Checkers(violations)
    const report = checkers.reportOf.bind(checkers)
    const truth = new OneHistory(() => this.nowMs(), report('one history'))
    const { store } = client ?? (await cluster.client())
    const { revision: last } = await store.put('end', '')
    for (const name of cluster.running) await readHistory(name, await cluster.only(name), this.scope, last, truth)
    checkers.add(new Linearizable(report('linearizable'), report('linearizable')))
    checkers.add(new AcknowledgedKept(report('acknowledged is kept'), () => true))
    checkers.add(new ExactlyOnce(report('exactly once')))
    checkers.add(new RevisionsRise(report('revisions rise')))
    checkers.add(new ReadsAgree(truth, report('reads agree')))
    checkers.add(new TransactionsAtomic(truth, report('transactions are atomic')))
    checkers.add(new WatchGuarantees(truth, violations, () => true))
    for (const fact of this.facts) checkers.told(fact)
    for (const operation of history.operations) checkers.ended(operation)
    const finals = new Map<string, Final | undefined>()
    for (const key of history.keys()) {
      const entry = await store.get(key)
      finals.set(key, entry && { value: entry.text(), revision: entry.modRevision })
    }
    checkers.finished({ history, finals })
    return violations.found
  }
}

function withinScope(read: ReadFact, { covers }: Scope): ReadFact {
  const { answer } = read
  if ('refused' in answer) return read
  const records = answer.records.filter(({ key }) => covers(key))
  return { ...read, answer: { ...answer, records, count: answer.count - (answer.records.length - records.length) } }
}

async function readHistory(
  member: string,
  { store }: Client,
  { fromRevision, covers }: Scope,
  last: number,
  into: OneHistory,
): Promise<void> {
  const signal = AbortSignal.timeout(hangTimeoutMs)
  for await (const { revision, events } of store.watch({ prefix: '', fromRevision, signal })) {
    const covered = events.filter((event) => covers(event.keyText()))
    const changes = covered.map((event) => {
      const { createRevision = 0, version = 0, lease = 0 } = event.entry ?? {}
      return {
        type: event.type,
        key: event.keyText(),
        value: event.entry?.text() ?? '',
        createRevision,
        version,
        lease,
      }
    })
    into.reported(member, revision, changes)
    if (revision >= last) return
  }
  throw new Error(`${member} did not tell its history up to revision ${last}`)
}
