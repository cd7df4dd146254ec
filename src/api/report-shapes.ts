/**
 * Makes the reports of a member that may be Byzantine safe to display. The copies have only known fields, with the
 * right types and bounded sizes.
 */
import { NitroError, isBytes } from '../../base/index.ts'
import type { NodeStatus, WatchList } from './admin.ts'

/** Returns a copy of the value of `field`. Throws `MalformedFrame`. */
type Reader = (value: unknown, field: string) => unknown

function malformed(field: string): never {
  throw new NitroError('MalformedFrame', `the node's answer has no valid ${field}`)
}

/** Cuts a text that is longer than any honest member would make it. */
export function clipped(value: string, lengthMax: number): string {
  return value.length > lengthMax ? `${value.slice(0, lengthMax)}…` : value
}

const number: Reader = (value, field) =>
  typeof value === 'number' && !Number.isNaN(value)
    ? Math.max(0, Math.min(value, Number.MAX_SAFE_INTEGER))
    : malformed(field)
const boolean: Reader = (value, field) => (typeof value === 'boolean' ? value : malformed(field))
const bytes: Reader = (value, field) => (isBytes(value) ? value.subarray(0, 512) : malformed(field))
const word: Reader = (value, field) =>
  typeof value === 'string' && /^\w{1,20}$/.test(value) ? value : malformed(field)
const name: Reader = (value, field) => (typeof value === 'string' ? clipped(value, 260) : malformed(field))
const sentence: Reader = (value, field) => (typeof value === 'string' ? clipped(value, 2000) : malformed(field))

function optional(read: Reader): Reader {
  return (value, field) => (value === undefined || value === null ? undefined : read(value, field))
}

function list(read: Reader, lengthMax = 1000): Reader {
  return (value, field) =>
    Array.isArray(value) ? value.slice(0, lengthMax).map((item) => read(item, field)) : malformed(field)
}

function record<T>(readers: Record<keyof T, Reader>): Reader {
  return (value, field) => {
    if (typeof value !== 'object' || value === null) return malformed(field)
    const pairs = Object.entries<Reader>(readers).map(
      ([key, read]) => [key, read(Reflect.get(value, key), key)] as const,
    )
    return Object.fromEntries(pairs.filter(([, copy]) => copy !== undefined))
  }
}

/** An optional part of a status. */
function part<Field extends keyof NodeStatus>(readers: Record<keyof NonNullable<NodeStatus[Field]>, Reader>): Reader {
  return optional(record<NonNullable<NodeStatus[Field]>>(readers))
}

/** Throws `MalformedFrame`. */
export function checkedStatus(status: NodeStatus): NodeStatus {
  const read = record<NodeStatus>({
    name,
    id: number,
    role: word,
    version: name,
    clusterId: name,
    incarnation: name,
    address: name,
    term: number,
    leader: name,
    commitIndex: number,
    appliedIndex: number,
    durableAppliedIndex: number,
    firstIndex: number,
    lastIndex: number,
    revision: number,
    keys: number,
    sessions: number,
    active: list(name),
    offered: list(name),
    heldBack: optional(list(name)),
    stateHash: name,
    logBytes: number,
    lateMs: number,
    worstLateMs: number,
    pendingWriteMs: optional(number),
    lagEntries: optional(number),
    uptimeMs: number,
    ready: boolean,
    waiting: sentence,
    certificateEndMs: optional(number),
    evidence: optional(list(record({ member: name, view: number, votes: list(word, 2), removed: optional(boolean) }))),
    operators: optional(list(record({ name, key: name }), 100)),
    quorum: part<'quorum'>({ members: number, needed: number, connected: number }),
    draws: part<'draws'>({ hasShare: boolean, holders: list(name), threshold: number, unable: sentence }),
    space: part<'space'>({
      bytes: number,
      keys: number,
      historyBytes: number,
      quotaBytes: number,
      quotaKeys: number,
      reachedQuotas: list(word),
      shortages: list(record({ member: name, resource: word, blocksGrowth: boolean, memberId: number })),
    }),
    disk: part<'disk'>({ freeBytes: number, totalBytes: number }),
    memory: part<'memory'>({ heapUsedBytes: number, heapLimitBytes: number, usedBytes: number, limitBytes: number }),
    scrub: part<'scrub'>({ intervalMs: number, progressPercent: number, lastPassMs: number, damage: sentence }),
    divergence: part<'divergence'>({
      index: number,
      program: name,
      method: name,
      differsFrom: list(name),
      isOutvoted: boolean,
      chosen: name,
    }),
    backup: part<'backup'>({
      last: optional(record({ timeMs: number, ageMs: number, member: name, file: name })),
      failure: optional(record({ timeMs: number, member: name, reason: name })),
      isOverdue: optional(boolean),
    }),
    methods: optional(
      list(record({ program: name, method: name, calls: number, failures: number, timeMs: number, longestMs: number })),
    ),
  })
  return read(status, 'status') as NodeStatus
}

/** Throws `MalformedFrame`. */
export function checkedWatches(watches: WatchList): WatchList {
  const watch = record<WatchList['watches'][number]>({
    client: name,
    address: name,
    user: name,
    of: word,
    start: bytes,
    end: bytes,
    behind: number,
    slow: boolean,
  })
  return record<WatchList>({ count: number, slow: number, watches: list(watch) })(watches, 'watches') as WatchList
}
