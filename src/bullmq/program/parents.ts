/** The links between parents and children. A parent files each child under what has become of it, and counts each kind. */
import type { Queue } from './queue.ts'
import type { FinishedState, Job, JobReference, LinkKind } from './records.ts'
import { enqueue, postpone } from './waiting.ts'

export function childCount(job: Job, kind: LinkKind): number {
  return job.children?.[kind] ?? 0
}

export function isSameJob(one: JobReference | undefined, other: JobReference): boolean {
  return one?.queue === other.queue && one.id === other.id
}

/** A child's link to a parent that exists. */
export class Link {
  /** The parent's queue. */
  readonly queue: Queue
  readonly parent: Job
  private readonly child: JobReference

  constructor(queue: Queue, parent: Job, child: JobReference) {
    this.queue = queue
    this.parent = parent
    this.child = child
  }

  /** Whether the parent waits for children, and has no unprocessed one left. */
  get isParentFree(): boolean {
    return this.parent.state === 'waiting-children' && childCount(this.parent, 'unprocessed') === 0
  }

  /** `value` is the JSON of the child's result, or of the reason for its failure. */
  file(kind: LinkKind, value = ''): void {
    this.unfile(kind)
    this.queue.storage.put(this.keyOf(kind), value)
    this.count(kind, 1)
  }

  /** Returns whether the child was filed there. */
  unfile(kind: LinkKind): boolean {
    const wasFiled = childCount(this.parent, kind) > 0 && this.queue.storage.delete(this.keyOf(kind))
    if (wasFiled) this.count(kind, -1)
    return wasFiled
  }

  /** Lets the parent run, after its own delay. */
  releaseParent(): void {
    const { queue, parent } = this
    if (parent.delay > 0) return postpone(queue, parent, queue.call.now, parent.delay)
    enqueue(queue, parent, parent.priority === 0)
    queue.tell('waiting', parent, 'prev', 'waiting-children')
  }

  private keyOf(kind: LinkKind): string {
    return this.queue.keys.link(this.parent.serial, kind, this.child)
  }

  private count(kind: LinkKind, change: number): void {
    this.parent.children = { ...this.parent.children, [kind]: childCount(this.parent, kind) + change }
    this.queue.touch(this.parent)
  }
}

/** Returns undefined if the child has no parent, or if that has been removed. */
export function linkOf(queue: Queue, child: Pick<Job, 'id' | 'parent'>): Link | undefined {
  if (child.parent === undefined) return undefined
  const parentQueue = queue.call.queue(child.parent.queue)
  const parent = parentQueue.job(child.parent.id)
  return parent && new Link(parentQueue, parent, { queue: queue.name, id: child.id })
}

/** Tells a parent that its child has finished. */
export function reportToParent(queue: Queue, child: Job, state: FinishedState, value: string): void {
  const policy = child.parent?.onFailure
  if (state === 'failed' && policy === undefined) return
  const link = linkOf(queue, child)
  if (link?.unfile('unprocessed') !== true) return
  if (state === 'completed') link.file('processed', value)
  else if (policy === 'fail') return failParent(link, `child ${queue.name}:${child.id} failed`)
  else if (policy !== 'drop') link.file('ignored', value)
  const goesOn = state === 'failed' && policy === 'continue' && link.parent.state === 'waiting-children'
  if (goesOn || link.isParentFree) link.releaseParent()
}

/** A parent fails when a worker takes it, so that its own parent and its listeners hear of that as usual. */
function failParent(link: Link, reason: string): void {
  const { parent } = link
  link.file('failed')
  if (parent.state !== 'failed') parent.deferredFailure = reason
  if (parent.state === 'delayed') parent.delay = 0
  if (parent.state === 'delayed' || parent.state === 'waiting-children') link.releaseParent()
}

/** Makes a parent wait again for a finished child that is retried. */
export function reopenLink(queue: Queue, child: Job): void {
  const link = linkOf(queue, child)
  const kinds: readonly LinkKind[] = child.state === 'failed' ? ['failed', 'ignored'] : ['processed']
  if (link !== undefined && kinds.some((kind) => link.unfile(kind))) link.file('unprocessed')
}
