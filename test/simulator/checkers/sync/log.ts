/**
 * The reference model for the checkers of locks and elections: the holders and waiters of all resources, taken from the
 * first node that applies each revision. Checkers listen to its changes and compare the beliefs of holders with it. It
 * reports no violations itself.
 */
import { text } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import { decodeSyncEntry, decodeSyncKey, syncKinds } from '../../../../execution/index.ts'
import type { Machine, SyncMode } from '../../../../execution/index.ts'
import type { Picture } from '../checker.ts'

export const guardedPrefix = '~guarded/'

/** One acquisition in the log. */
export interface Acquisition {
  /** Kind and name, such as `lock a`. */
  readonly resource: string
  /** The revision at which the acquisition was enqueued, which is its place in the queue. */
  readonly sequence: number
  readonly label: string
  readonly lease: number
  readonly mode: SyncMode
  /** How many may share the resource; 0 for any number. */
  readonly capacity: number
  readonly maxHoldMs: number
  /** The values of its holder, in the order in which they were proclaimed. */
  readonly values: string[]
  /** The fencing token; 0 while the acquisition waits. */
  token: number
  /** When a node had first applied the grant, and its end, in true time; undefined before that. */
  grantedAtMs: number | undefined
  endedAtMs: number | undefined
}

/** The holders and waiters of a resource. */
export interface ResourceState {
  readonly name: string
  /** In the order of arrival. */
  readonly waiting: Acquisition[]
  /** In the order of grants. */
  readonly holders: Acquisition[]
}

/** A write under {@link guardedPrefix}. */
export interface GuardedWrite {
  readonly revision: number
  readonly key: string
  readonly value: string
}

/** Receives changes in the order of the log. During a call, the model shows the state right after the change. */
export interface SyncListener {
  queued?(one: Acquisition): void
  /** An acquisition was granted. `revision` is the revision of the grant, which should be its token. */
  granted?(one: Acquisition, revision: number, held: ResourceState): void
  /** A holder has proclaimed a new value. */
  proclaimed?(one: Acquisition): void
  over?(one: Acquisition): void
  wrote?(write: GuardedWrite): void
  /** A cancel has come before its acquire, and is remembered. */
  cancelledAhead?(): void
  /** An entry is completely applied. `changed` has the resources that it changed. */
  settled?(changed: ReadonlySet<ResourceState>): void
}

const kindNames: ReadonlyMap<number, string> = new Map(Object.entries(syncKinds).map(([name, code]) => [code, name]))

export class SyncLog implements Picture {
  /** Whether the model is complete. It becomes false permanently when a part of the log is missed. */
  whole = true
  /** Acquisitions by label, in the order of the log. An acquisition that was repeated with another session is there twice. */
  readonly byLabel: Map<string, Acquisition[]> = new Map()
  readonly resources: Map<string, ResourceState> = new Map()
  /** All grants so far, by token. */
  readonly byToken: Map<number, Acquisition> = new Map()
  private readonly listeners: SyncListener[] = []
  private readonly byKey = new Map<string, Acquisition>()
  private readonly changed = new Set<ResourceState>()
  private readonly nowMs: () => number
  private revision = 0

  constructor(nowMs: () => number) {
    this.nowMs = nowMs
  }

  /** Adds a listener, which gets every later change. Returns it. */
  add<T extends SyncListener>(one: T): T {
    this.listeners.push(one)
    return one
  }

  /** The acquisition that currently holds a resource under a token. */
  holder(resource: string, token: number): Acquisition | undefined {
    return this.resources.get(resource)?.holders.find((one) => one.token === token)
  }

  find(label: string, token: number): Acquisition | undefined {
    return this.byLabel.get(label)?.find((one) => one.token === token)
  }

  /** All acquisitions that wait or hold. */
  present(): IterableIterator<Acquisition> {
    return this.byKey.values()
  }

  loaded(_node: string, machine: Machine): void {
    if (machine.revision > this.revision) this.whole = false
  }

  applied(_node: string, _entry: Entry, machine: Machine): void {
    const from = this.revision + 1
    if (!this.whole || machine.revision < from) return
    this.revision = machine.revision
    if (machine.compactRevision > from) {
      this.whole = false
      return
    }
    machine.visitEvents(from, (view) => {
      const { revision, kind, key, lease } = view
      if (key.startsWith('\0s')) this.change(key, kind === 'delete' ? undefined : view.value(), revision, lease)
      else if (kind === 'put' && key.startsWith('\0x')) for (const each of this.listeners) each.cancelledAhead?.()
      else if (kind === 'put' && key.startsWith(guardedPrefix)) {
        for (const each of this.listeners) each.wrote?.({ revision, key, value: text(view.value()) })
      }
      return true
    })
    if (this.changed.size === 0) return
    for (const each of this.listeners) each.settled?.(this.changed)
    this.changed.clear()
  }

  private change(key: string, value: Uint8Array | undefined, revision: number, lease: number): void {
    const known = this.byKey.get(key)
    if (value === undefined) {
      if (known !== undefined) this.end(key, known)
      return
    }
    const content = decodeSyncEntry(value)
    const one = known ?? this.enqueue(key, content, lease)
    if (one === undefined) return
    const held = this.resourceOf(one.resource)
    if (one.token !== content.token) {
      const at = held.waiting.indexOf(one)
      if (at >= 0) held.waiting.splice(at, 1)
      one.token = content.token
      one.grantedAtMs = this.nowMs()
      this.byToken.set(one.token, one)
      held.holders.push(one)
      for (const each of this.listeners) each.granted?.(one, revision, held)
    } else if (known !== undefined) {
      one.values.push(text(content.value))
      for (const each of this.listeners) each.proclaimed?.(one)
    }
  }

  private enqueue(key: string, content: ReturnType<typeof decodeSyncEntry>, lease: number): Acquisition | undefined {
    const at = decodeSyncKey(Uint8Array.from(key, (char) => char.charCodeAt(0)))
    if (at === undefined) return undefined
    const { mode, capacity, maxHoldMs, label, value } = content
    const one: Acquisition = {
      resource: resourceText(at.kind, at.name),
      sequence: at.sequence,
      label: text(label),
      lease,
      mode,
      capacity,
      maxHoldMs,
      values: [text(value)],
      token: 0,
      grantedAtMs: undefined,
      endedAtMs: undefined,
    }
    this.byKey.set(key, one)
    this.byLabel.set(one.label, [...(this.byLabel.get(one.label) ?? []), one])
    this.resourceOf(one.resource).waiting.push(one)
    for (const each of this.listeners) each.queued?.(one)
    return one
  }

  private end(key: string, one: Acquisition): void {
    const held = this.resourceOf(one.resource)
    const list = one.token === 0 ? held.waiting : held.holders
    const at = list.indexOf(one)
    if (at >= 0) list.splice(at, 1)
    this.byKey.delete(key)
    one.endedAtMs = this.nowMs()
    for (const each of this.listeners) each.over?.(one)
  }

  private resourceOf(name: string): ResourceState {
    const held = this.resources.get(name) ?? { name, waiting: [], holders: [] }
    this.resources.set(name, held)
    this.changed.add(held)
    return held
  }
}

export function resourceText(kind: number, name: Uint8Array): string {
  return `${kindNames.get(kind) ?? kind} ${text(name)}`
}

/**
 * Whether an acquisition belongs to a stream consumer, a planner, a single service or a deployed replica. These do not
 * report their requests to the checkers.
 */
export function isUnreported({ resource }: Acquisition): boolean {
  if (resource.includes(' deployed')) return true
  return resource.startsWith('assign streams/') || resource.includes('\0n') || resource.includes('/single/')
}

export function describeAcquisition({ resource, label, sequence, token }: Acquisition): string {
  return `${resource} of ${label}, queued at ${sequence}${token === 0 ? '' : `, token ${token}`}`
}
