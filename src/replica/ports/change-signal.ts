/**
 * An asynchronous condition variable, used to wait for changes of role, leader, membership or readiness. It carries no
 * value, so waiters check their condition again.
 */

/** Wakes every waiter each time the signal fires. */
export class ChangeSignal {
  private waiters: (() => void)[] = []

  next(): Promise<void> {
    return new Promise((resolve) => this.waiters.push(resolve))
  }

  fire(): void {
    const waiters = this.waiters
    this.waiters = []
    for (const resolve of waiters) resolve()
  }
}
