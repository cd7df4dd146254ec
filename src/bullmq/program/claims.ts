/** The stored form of deduplication. A claim names the job that holds a deduplication id. */
import type { Queue } from './queue.ts'
import type { Job } from './records.ts'

/** The longest life of a claim that expires, which is more than a hundred years. */
const ttlMsMax = 4e12

/** The key outlives its claim by this much, so that only `until` decides when the claim ends. */
const expiryMarginMs = 1000

export interface Claim {
  readonly jobId: string
  /** The log time at which the claim ends. Without it, the claim ends with its job. */
  readonly until?: number | undefined
}

export function claimOf(queue: Queue, id: string): Claim | undefined {
  const claim = queue.storage.getJson<Claim>(queue.keys.claim(id))
  return (claim?.until ?? Infinity) > queue.storage.logTime ? claim : undefined
}

export function putClaim({ storage, keys }: Queue, id: string, claim: Claim): void {
  const ttlMs = claim.until && Math.min(Math.ceil(claim.until - storage.logTime), ttlMsMax) + expiryMarginMs
  storage.put(keys.claim(id), JSON.stringify(claim), ttlMs)
}

/** Also drops the job that was to follow the holder. */
export function deleteClaim({ storage, keys }: Queue, id: string): void {
  storage.delete(keys.claim(id))
  storage.delete(keys.follower(id))
}

/** Ends the claim of a job that is removed. One that expires may be left to do so. */
export function releaseClaim(queue: Queue, job: Job, keepsExpiring: boolean): void {
  if (job.deduplicationId === undefined) return
  const claim = claimOf(queue, job.deduplicationId)
  if (claim?.jobId === job.id && !(keepsExpiring && claim.until !== undefined)) deleteClaim(queue, job.deduplicationId)
}
