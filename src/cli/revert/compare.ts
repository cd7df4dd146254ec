/** Compares the keys as they were with the keys in the cluster, and decides what a revert does with each. */
import { compareBytes, equalBytes, isNitroError, latin1 } from '../../../base/index.ts'
import type { Entry } from '../../api/index.ts'
import type { OldKey } from './copy.ts'
import type { Action, Plan, Step } from './plan.ts'
import { readPage } from './selection.ts'
import type { Scope } from './sources.ts'

/** The values of `--leased`. */
export const leasePolicies = ['skip', 'attach', 'permanent'] as const

export interface Rules {
  /** The cluster's revision when the run began. A key that was changed after it is never written. */
  readonly startRevision: number
  readonly keepNew: boolean
  readonly onlyMissing: boolean
  readonly leased: (typeof leasePolicies)[number]
  /** The largest value that the cluster takes. */
  readonly valueBytes: number
  /** Whether the source comes from this cluster, so that its revisions and lease ids mean the same. */
  readonly isOwn: boolean
  /** Whether a lease of the source still exists in the cluster. */
  readonly isAlive: (lease: number) => Promise<boolean>
}

/** One key, then and now. It exists at one of these times at least. */
interface Pair {
  readonly key: Uint8Array
  readonly old: OldKey | undefined
  readonly now: Entry | undefined
}

const stepsPerWrite = 1000
/** The ids from here on stand for those of etcd that do not fit into 53 bits. */
const firstSubstituteLease = 2 ** 53 - 2 ** 32

/** Fills an empty plan. It only reads from the cluster. */
export async function compare(scope: Scope, rules: Rules, plan: Plan): Promise<void> {
  let steps: Step[] = []
  for await (const pair of pairsOf(scope.copy.keys(), currentKeys(scope, rules.startRevision))) {
    scope.signal.throwIfAborted()
    scope.onProgress(1)
    const decision = await decide(pair, rules)
    if (decision === 'unchanged' || decision === 'kept') plan[decision]++
    else steps.push(decision)
    if (steps.length < stepsPerWrite) continue
    await plan.add(steps)
    steps = []
  }
  await plan.add(steps)
}

async function decide({ key, old, now }: Pair, rules: Rules): Promise<Step | 'unchanged' | 'kept'> {
  const step = (action: Action, lease = 0): Step => ({
    action,
    // A view would keep its whole page in memory.
    key: Uint8Array.from(key),
    modRevision: now?.modRevision ?? 0,
    lease,
  })
  const [oldLease, nowLease] = [old?.lease ?? 0, now?.lease ?? 0]
  const hasSameValue = old !== undefined && now !== undefined && equalBytes(old.value, now.value)
  // An owner that has written the same value under a new lease keeps the key.
  if (hasSameValue && (oldLease === 0) === (nowLease === 0)) return 'unchanged'
  if (now !== undefined && (rules.onlyMissing || (rules.keepNew && old === undefined))) return 'kept'
  if (isLockKey(key, oldLease) || isLockKey(key, nowLease)) return step('lock')
  if (rules.leased === 'skip' && (oldLease !== 0 || nowLease !== 0)) return step('leased')
  const hasEnded = oldLease !== 0 && !(await rules.isAlive(oldLease))
  // The lease of a put with a time to live ends soon after the next such put, and the key lives on.
  const isRewritten = hasEnded && rules.isOwn && nowLease !== 0 && (now?.createRevision ?? 0) <= (old?.modRevision ?? 0)
  if (hasEnded && !isRewritten && rules.leased !== 'permanent') return step('lease-ended')
  if (hasEnded && hasSameValue) return 'unchanged'
  if (now !== undefined && now.modRevision > rules.startRevision) return step('conflict')
  if (old === undefined) return step('delete')
  if (old.value.length > rules.valueBytes) return step('too-large')
  if (isRewritten) return step('update', nowLease)
  return step(now === undefined ? 'create' : 'update', hasEnded ? 0 : oldLease)
}

/** The locks and elections of etcd's clients are keys that end with the id of their lease. */
function isLockKey(key: Uint8Array, lease: number): boolean {
  if (lease === 0) return false
  const id = /\/(-?[\da-f]+)$/.exec(latin1(key))?.[1] ?? ''
  return lease >= firstSubstituteLease ? id.length >= 14 : id === lease.toString(16) || id === lease.toString(10)
}

/** The keys at a revision. If that is compacted meanwhile, the rest are the newest keys, whose revisions show the later writes. */
async function* currentKeys(scope: Scope, startRevision: number): AsyncIterable<Entry> {
  const { store, timeoutMs, signal } = scope
  let revision = startRevision
  for (let left = scope.selections; left.length > 0;) {
    try {
      const { page, rest } = await readPage(store, left, { revision, timeoutMs, signal })
      yield* page.entries
      left = rest
    } catch (error) {
      if (revision === 0 || !isNitroError(error, 'Compacted')) throw error
      revision = 0
    }
  }
}

/** Merges two sequences that are ordered by key. */
async function* pairsOf(olds: AsyncGenerator<OldKey, undefined>, nows: AsyncIterable<Entry>): AsyncIterable<Pair> {
  try {
    let old = (await olds.next()).value
    for await (const now of nows) {
      for (; old !== undefined && compareBytes(old.key, now.key) < 0; old = (await olds.next()).value) {
        yield { key: old.key, old, now: undefined }
      }
      const isInBoth = old !== undefined && equalBytes(old.key, now.key)
      yield { key: now.key, old: isInBoth ? old : undefined, now }
      if (isInBoth) old = (await olds.next()).value
    }
    for (; old !== undefined; old = (await olds.next()).value) yield { key: old.key, old, now: undefined }
  } finally {
    await olds.return(undefined)
  }
}
