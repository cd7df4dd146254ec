/**
 * Tells operators whether a quota is reached. The size alone does not show that, because a command is refused while the
 * state is still below the quota. So the alarm remembers how much the last refused command needed.
 *
 * It decides no answer and is not stored: a member that has restarted learns of it from the next refusal.
 */
export class QuotaAlarm {
  private needed = 1

  /** Notes an attempt to grow the state by a positive amount. */
  attempted(used: number, needed: number, limit: number): void {
    // A command that is larger than the whole quota says nothing about the state, and no delete would end its alarm.
    if (needed <= limit) this.needed = used + needed <= limit ? 1 : needed
  }

  /** Whether nothing more fits, or the last attempt was refused and would be refused again. A limit of 0 is none. */
  isRaised(used: number, limit: number): boolean {
    return limit !== 0 && used + Math.min(this.needed, limit) > limit
  }
}
