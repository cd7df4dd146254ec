/** Adds up the fuel that handlers report for the command that is running. It is off on Raft, and during queries. */
import { NitroError } from '../../base/index.ts'

export class Meter {
  /** Handlers ask this before they do any work to find a price. */
  isOn = false
  used = 0
  /** The most that a command may {@link reserve}. */
  limit = 0
  /** Names the work that the current entry has paid for, and that its later commands get for free. */
  readonly paid = new Set<string>()

  charge(fuel: number): void {
    if (this.isOn) this.used += fuel
  }

  /** Charges work that has not begun, before the command changes anything. Throws `LimitExceeded`. */
  reserve(fuel: number): void {
    if (this.isOn && this.used + fuel > this.limit)
      throw new NitroError('LimitExceeded', '', { details: { name: 'memberFuel', limit: this.limit } })
    this.charge(fuel)
  }
}
