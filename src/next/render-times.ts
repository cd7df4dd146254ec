/** Tells from the time at which a render began in this process which revision it has certainly seen. No other clock takes part. */

interface Point {
  readonly atMs: number
  readonly revision: number
}

export class RenderTimes {
  private readonly nowMs: () => number
  private readonly pointsMax: number
  /** When each revision was first read, in that order. */
  private reads: Point[] = []
  /** When each shared call ended, in that order, with the revision at its start. */
  private sharedCalls: Point[] = []

  constructor(nowMs: () => number, pointsMax: number = 10_000) {
    this.nowMs = nowMs
    this.pointsMax = pointsMax
  }

  /** Notes the revision that a read has returned. Forgetting some only makes renders count as older. */
  note(revision: number): void {
    if (revision <= (this.reads.at(-1)?.revision ?? 0)) return
    if (this.reads.length >= this.pointsMax) this.reads = this.reads.filter((_, at) => at % 2 === 0)
    this.reads.push({ atMs: this.nowMs(), revision })
  }

  /** Next.js lets a render join a call with `'use cache'` that is under way, so the render is as old as any call that has ended during it. */
  revisionAt(startedAtMs: number): number {
    const joined = this.sharedCalls.slice(this.sharedCalls.findLastIndex(({ atMs }) => atMs < startedAtMs) + 1)
    return Math.min(this.readBy(startedAtMs), ...joined.map(({ revision }) => revision))
  }

  /** As {@link revisionAt}, for a call with `'use cache'` that ends now. */
  endShared(startedAtMs: number): number {
    const revision = this.revisionAt(startedAtMs)
    if (this.sharedCalls.length >= this.pointsMax) {
      const older = this.sharedCalls.splice(0, Math.ceil(this.pointsMax / 2))
      const oldest = Math.min(...older.map((call) => call.revision))
      this.sharedCalls.unshift({ atMs: older.at(-1)?.atMs ?? 0, revision: oldest })
    }
    // With the age of the calls that it may have joined, overlapping calls would pass that age on for ever.
    this.sharedCalls.push({ atMs: this.nowMs(), revision: this.readBy(startedAtMs) })
    return revision
  }

  private readBy(timeMs: number): number {
    return this.reads.findLast(({ atMs }) => atMs <= timeMs)?.revision ?? 0
  }
}
