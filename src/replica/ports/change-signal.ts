/**
 * An asynchronous condition variable, used to wait for changes of role, leader, membership or readiness. It carries no
 * value, so waiters check their condition again.
 */

/** Wakes every waiter each time the signal fires. */
export class ChangeSignal {
  /** All waiters share it, so that one that gives up leaves nothing here. */
  private pending: Promise<void> | undefined
  private wake: (() => void) | undefined

  next(): Promise<void> {
    return (this.pending ??= new Promise((resolve) => (this.wake = resolve)))
  }

  fire(): void {
    this.wake?.()
    this.pending = this.wake = undefined
  }
}
