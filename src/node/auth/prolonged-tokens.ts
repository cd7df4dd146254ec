/** Remembers until when use has prolonged tokens. As in etcd, each member knows only of the use that it has seen since its start. */

/** Smaller gains are not recorded, so a client that logs in for every request takes no memory. */
const leastGainShare = 0.01

export class ProlongedTokens {
  private readonly ttlMs: number
  private readonly capacity: number
  /** The log time at which each token expires, earliest first. */
  private readonly ends = new Map<string, number>()

  constructor(ttlMs: number, capacity = 100_000) {
    this.ttlMs = ttlMs
    this.capacity = capacity
  }

  /** Prolongs a token that was issued to last until `issuedEndMs`. Returns false if it has expired. */
  use(token: string, issuedEndMs: number, nowMs: number): boolean {
    const { ends, ttlMs } = this
    const endMs = ends.get(token) ?? issuedEndMs
    if (endMs <= nowMs) return false
    if (nowMs + ttlMs - endMs < ttlMs * leastGainShare) return true
    ends.delete(token)
    ends.set(token, nowMs + ttlMs)
    for (const [oldest, oldestEndMs] of ends) {
      if (oldestEndMs > nowMs && ends.size <= this.capacity) break
      ends.delete(oldest)
    }
    return true
  }
}
