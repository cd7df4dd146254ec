/** A FIFO queue with amortized constant-time `shift`, for the HTTP/2 streams that wait to start or to send. */
export class Queue<T> {
  private all: T[] = []
  private next = 0

  get isEmpty(): boolean {
    return this.next === this.all.length
  }

  push(one: T): void {
    this.all.push(one)
  }

  shift(): T | undefined {
    if (this.isEmpty) return undefined
    const one = this.all[this.next++]
    if (2 * this.next >= this.all.length) {
      this.all = this.all.slice(this.next)
      this.next = 0
    }
    return one
  }

  takeAll(): T[] {
    const all = this.all.slice(this.next)
    this.all = []
    this.next = 0
    return all
  }
}
