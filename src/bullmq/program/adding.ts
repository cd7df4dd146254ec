/** The operations that add jobs, with the rules for duplicate ids and for deduplication. */
import {
  type Check,
  InvalidArgument,
  fittingOneValue,
  flag,
  json,
  jsonObject,
  jsonString,
  list,
  name,
  oneOf,
  optional,
  priority,
  shape,
  time,
} from './checks.ts'
import { claimOf, deleteClaim, putClaim, releaseClaim } from './claims.ts'
import { type Refusal, isRefusal, refusal } from './messages.ts'
import { operation } from './operation.ts'
import { type Link, isSameJob, linkOf } from './parents.ts'
import type { Queue } from './queue.ts'
import { type Job, failurePolicies } from './records.ts'
import { discard } from './removal.ts'
import { enqueue, postpone } from './waiting.ts'

/** Each job of a flow changes at least three keys, so a longer one would exceed every transaction. */
const flowJobsMax = 10_000

const customId: Check<string> = (value, what) => {
  const id = name(value, what)
  // The queue generates such ids.
  if (/^[1-9]\d{0,14}$/.test(id)) throw new InvalidArgument('Custom Id cannot be integers')
  return id
}

const deduplicationRule = shape({
  id: name,
  ttl: optional(time),
  extend: flag,
  replace: flag,
  reschedule: flag,
  keepLastIfActive: flag,
})

const plainDraft = shape({
  id: optional(customId),
  name: jsonString,
  data: json,
  opts: jsonObject,
  timestamp: time,
  delay: optional(time),
  priority: optional(priority),
  lifo: flag,
  waitsForChildren: flag,
  parent: optional(shape({ queue: name, id: name, onFailure: optional(oneOf(failurePolicies)) })),
  deduplication: optional(deduplicationRule),
  schedulerId: optional(name),
})

/** A job that is to be added. */
export type Draft = ReturnType<typeof plainDraft>
type DeduplicationRule = ReturnType<typeof deduplicationRule>

const followerDraft = fittingOneValue(plainDraft, 'a job with keepLastIfActive')

const draft: Check<Draft> = (value, what) => {
  const checked = plainDraft(value, what)
  return checked.deduplication?.keepLastIfActive === true ? followerDraft(value, what) : checked
}

/** Stores a job under an id that is free. */
export function create(queue: Queue, id: string, draft: Draft, scheduledDelay?: number): void {
  const job: Job = {
    id,
    serial: ++queue.header.sequence,
    state: 'wait',
    place: '',
    timestamp: draft.timestamp,
    delay: draft.delay ?? 0,
    priority: draft.priority ?? 0,
    parent: draft.parent,
    deduplicationId: draft.deduplication?.id,
    schedulerId: draft.schedulerId,
    scheduledDelay,
  }
  queue.setText(job, 'name', draft.name)
  queue.setText(job, 'data', draft.data)
  queue.setText(job, 'opts', draft.opts)
  queue.events.add('added', ['jobId', id], draft.name)
  if (draft.waitsForChildren === true) {
    queue.move(job, 'waiting-children', { rank: job.timestamp })
    queue.tell('waiting-children', job)
  } else if (job.delay > 0) {
    postpone(queue, job, job.timestamp, job.delay)
  } else {
    enqueue(queue, job, draft.lifo === true && job.priority === 0)
    queue.tell('waiting', job)
  }
  linkOf(queue, job)?.file('unprocessed')
}

/** Returns the id of the new job, or of the job that stands in for it. */
function addJob(queue: Queue, draft: Draft): string | Refusal {
  if (draft.parent !== undefined && parentLinkOf(queue, draft) === undefined) return refusal('missingParent')
  const existing = draft.id === undefined ? undefined : queue.job(draft.id)
  if (existing !== undefined && hasOtherParent(queue, existing, draft)) return refusal('otherParent')
  const generatedId = String(++queue.header.lastId)
  if (existing !== undefined) return addAgain(queue, existing, draft)
  const id = draft.id ?? generatedId
  const holder = draft.deduplication && deduplicate(queue, id, draft, draft.deduplication)
  if (holder === undefined) create(queue, id, draft)
  return holder ?? id
}

function parentLinkOf(queue: Queue, { id = '', parent }: Draft): Link | undefined {
  return linkOf(queue, { id, parent })
}

function hasOtherParent(queue: Queue, job: Job, { parent }: Draft): boolean {
  return parent !== undefined && !isSameJob(job.parent, parent) && linkOf(queue, job) !== undefined
}

/** A job whose id exists is not added, but the existing job becomes the child of the new one's parent. */
function addAgain(queue: Queue, job: Job, draft: Draft): string {
  const link = parentLinkOf(queue, draft)
  if (link !== undefined) {
    job.parent = draft.parent
    queue.touch(job)
    if (job.state === 'completed') link.file('processed', queue.text(job, 'returnvalue'))
    else link.file('unprocessed')
  }
  queue.tell('duplicated', job)
  return job.id
}

/** Returns the id of the job that holds the deduplication id, or undefined if the new job has claimed it. */
function deduplicate(queue: Queue, id: string, draft: Draft, rule: DeduplicationRule): string | undefined {
  const expires = (rule.ttl ?? 0) > 0 && rule.keepLastIfActive !== true
  const until = expires ? queue.storage.logTime + (rule.ttl ?? 0) : undefined
  const tell = (kept: string, dropped: string): void =>
    queue.tell('deduplicated', { id: kept }, 'deduplicationId', rule.id, 'deduplicatedJobId', dropped)
  const claim = claimOf(queue, rule.id)
  if (claim === undefined) {
    putClaim(queue, rule.id, { jobId: id, until })
    return undefined
  }
  // A claim that expires outlives its job, whose id another job may have by now.
  const named = queue.job(claim.jobId)
  const holder = named?.deduplicationId === rule.id ? named : undefined
  if (rule.replace === true && holder?.state === 'delayed') {
    discard(queue, holder)
    queue.tell('removed', holder, 'prev', 'delayed')
    tell(id, holder.id)
    deleteClaim(queue, rule.id)
    putClaim(queue, rule.id, { jobId: id, until: expires && rule.extend !== true ? claim.until : until })
    return undefined
  }
  if (rule.keepLastIfActive === true && holder?.state === 'active') {
    putClaim(queue, rule.id, { jobId: holder.id })
    queue.storage.put(queue.keys.follower(rule.id), JSON.stringify({ ...draft, id }))
  } else if (rule.replace === true) {
    return claim.jobId
  } else if (rule.extend === true && (rule.ttl ?? 0) > 0 && (expires || holder !== undefined)) {
    putClaim(queue, rule.id, { jobId: claim.jobId, until })
  }
  tell(claim.jobId, id)
  if (rule.reschedule === true && holder?.state === 'delayed')
    postpone(queue, holder, draft.timestamp, draft.delay ?? 0)
  return claim.jobId
}

/** Ends the claim of a job that has finished, and adds the job that was kept to follow it. */
export function passClaimOn(queue: Queue, job: Job): void {
  const id = job.deduplicationId
  if (id === undefined) return
  const follower = queue.storage.getJson<Draft & { readonly id: string }>(queue.keys.follower(id))
  releaseClaim(queue, job, true)
  if (follower === undefined) return
  queue.storage.delete(queue.keys.follower(id))
  if (queue.job(follower.id) !== undefined) return
  putClaim(queue, id, { jobId: follower.id })
  queue.header.lastId++
  create(queue, follower.id, { ...follower, timestamp: queue.call.now })
}

/** Only completed children can be added to a parent without making it wait. */
function releaseIfFree(link: Link | undefined): void {
  if (link?.isParentFree === true) link.releaseParent()
}

export const addingOperations = {
  add: operation(draft, (queue, job) => {
    const answer = addJob(queue, job)
    if (!isRefusal(answer)) releaseIfFree(parentLinkOf(queue, job))
    return answer
  }),

  /** Answers for each job. A parent is released only when all its children are linked, and not if one was refused. */
  addFlow: operation(list(shape({ queue: name, job: draft }), flowJobsMax), ({ call }, entries) => {
    const answers = entries.map(({ queue, job }) => addJob(call.queue(queue), job))
    const links = entries.map(({ queue, job }) => parentLinkOf(call.queue(queue), job))
    const incomplete = new Set(links.filter((_, at) => isRefusal(answers[at])).map((link) => link?.parent))
    for (const link of links) if (!incomplete.has(link?.parent)) releaseIfFree(link)
    return answers
  }),

  /** Removes a deduplication id, with `jobId` only if that job holds it. Answers whether it did. A job that was kept to follow stays. */
  removeClaim: operation(shape({ id: name, jobId: optional(name) }), (queue, { id, jobId }) => {
    const holder = claimOf(queue, id)?.jobId
    if (holder === undefined || holder !== (jobId ?? holder)) return false
    queue.storage.delete(queue.keys.claim(id))
    return true
  }),

  /** This only reads, but it needs the present log time, which an idle cluster does not have outside the log. */
  claimHolder: operation(shape({ id: name }), (queue, { id }) => claimOf(queue, id)?.jobId ?? null),
}
