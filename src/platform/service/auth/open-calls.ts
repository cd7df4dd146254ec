/**
 * Checks the callers of open calls again and again, and ends the calls of those who are refused. All calls of one caller
 * to one endpoint share their checks. Calls go on while the cluster gives no answer.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Scheduler, Timer } from '../../../../base/index.ts'
import type { Verdict } from './access-check.ts'

/** The first check comes early, because a cached decision may have admitted the call. */
const firstMs = 1_000
/** Leaves a second for the lookup, so that a revocation takes effect within 5 s. */
const intervalMs = 4_000

interface Group {
  readonly ends: Set<(refusal: NitroError) => void>
  readonly check: () => Promise<Verdict>
  timer?: Timer
}

export class OpenCalls {
  private readonly scheduler: Scheduler
  private readonly groups = new Map<string, Group>()

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** `name` identifies the caller and the endpoint. Returns a function that removes the call. */
  add(name: string, check: () => Promise<Verdict>, end: (refusal: NitroError) => void): () => void {
    const group: Group = this.groups.get(name) ?? { ends: new Set(), check }
    if (group.ends.size === 0) {
      this.groups.set(name, group)
      this.checkLater(group, firstMs)
    }
    group.ends.add(end)
    return () => {
      if (!group.ends.delete(end) || group.ends.size > 0) return
      group.timer?.cancel()
      this.groups.delete(name)
    }
  }

  private checkLater(group: Group, delayMs: number): void {
    group.timer = this.scheduler.after(delayMs, () => void this.check(group))
  }

  private async check(group: Group): Promise<void> {
    this.checkLater(group, intervalMs)
    const refusal = (await group.check().catch(() => undefined))?.refusal
    if (refusal === undefined) return
    const { code, message, details } = refusal
    for (const end of group.ends) end(new NitroError(code, message, { details, executed: 'maybe' }))
  }
}
