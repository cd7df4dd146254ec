/**
 * Fills the free slots of one worker with few commits.
 *
 * BullMQ's main loop asks for one job at a time, and renews no lock of a job that it has yet to start. With a commit for each
 * slot, locks would expire. So a loop that asks again in the turn in which it got a job has jobs fetched for its next requests
 * too. It collects them in the turn in which they arrive.
 *
 * A backend learns neither of a changed concurrency nor of every pause. So the jobs that are left at the end of that turn are
 * put back, as if they had not been taken.
 */
import { type Taken, takenAtOnceMax } from './program/codec.ts'

/** The main loop numbers its tokens, after the worker's id. Whoever takes jobs by hand has other tokens. */
const loopToken = /^(?<worker>[\da-f-]{36}:)(?<number>\d+)$/

/** Each fetch in a row asks for this many times more jobs. Other workers get their share in between. */
const growth = 4

/** Answers the first tokens of the list, and at least one unless it has given up. */
type Fetch = (tokens: readonly string[]) => Promise<readonly Taken[]>

export class Slots {
  /** The concurrency, as far as the worker's behaviour has shown it. */
  private capacity: number
  private readonly configured: number
  /** The tokens of the loop that have a job. */
  private readonly busy = new Set<string>()
  private readonly givenBack = new Set<string>()
  /** The answers to the loop's next requests, by their tokens. */
  private readonly answers = new Map<string, Taken>()
  /** The token with which the loop would ask again in this turn. */
  private expected: string | undefined
  private lastCount = 1
  private isFetchingSeveral = false

  constructor(concurrency: number) {
    this.capacity = concurrency
    this.configured = concurrency
  }

  get hasAnswers(): boolean {
    return this.answers.size > 0
  }

  /** Whether answers wait for the loop, or are on their way. */
  get isAhead(): boolean {
    return this.isFetchingSeveral || this.hasAnswers
  }

  /** Whether this is the loop, which has got a job in this turn. */
  asksAgain(token: string): boolean {
    return token === this.expected
  }

  /** Answers a request for a job. */
  async fill(token: string, fetch: Fetch): Promise<Taken> {
    const { worker, number } = loopToken.exec(token)?.groups ?? {}
    this.givenBack.delete(token)
    // A job that has left the active state by itself asks with its token again, while the loop may be asking too.
    if (worker === undefined || this.busy.has(token)) return this.keep(token, firstOf(fetch([token])))
    const tokenAt = (offset: number): string => `${worker}${Number(number) + offset}`
    const taken = this.answers.get(token) ?? (await this.fetchAhead(tokenAt, fetch))
    this.answers.delete(token)
    if (taken.job === undefined) return taken
    this.expected = tokenAt(1)
    this.capacity = Math.max(this.capacity, this.busy.add(token).size)
    return taken
  }

  /** Frees the slot of a token, unless the operation brings its next job. */
  async keep(token: string, operation: Promise<Taken>): Promise<Taken> {
    let taken: Taken | undefined
    try {
      taken = await operation
      return taken
    } finally {
      if (taken?.job === undefined) this.release(token)
    }
  }

  release(token: string): void {
    this.busy.delete(token)
  }

  /** The slot of a job that is given back is free unless it asks for another job in this turn. */
  releaseAfterTurn(token: string): void {
    this.givenBack.add(token)
  }

  /** Returns the jobs that the loop has not collected, in their order. */
  endTurn(): { id: string; token: string }[] {
    const left = [...this.answers].flatMap(([token, { job }]) => (job === undefined ? [] : [{ id: job[0], token }]))
    for (const token of this.givenBack) this.release(token)
    this.givenBack.clear()
    if (left.length > 0) this.capacity = this.busy.size
    this.answers.clear()
    this.expected = undefined
    return left
  }

  private async fetchAhead(tokenAt: (offset: number) => string, fetch: Fetch): Promise<Taken> {
    this.lastCount = this.asksAgain(tokenAt(0)) ? this.nextCount() : 1
    if (this.lastCount === 1) return firstOf(fetch([tokenAt(0)]))
    this.isFetchingSeveral = true
    try {
      const answers = await fetch(Array.from({ length: this.lastCount }, (_, offset) => tokenAt(offset)))
      for (const [offset, answer] of answers.entries()) this.answers.set(tokenAt(offset), answer)
      return answers[0] ?? {}
    } finally {
      this.isFetchingSeveral = false
    }
  }

  private nextCount(): number {
    const { size } = this.busy
    // A loop that asks although it seems full has had its concurrency raised, to the configured one or beyond.
    const cautious = Math.min(size / growth, size < this.configured ? this.configured - size : Infinity)
    const free = size < this.capacity ? this.capacity - size : cautious
    return Math.max(Math.floor(Math.min(free, this.lastCount * growth, takenAtOnceMax)), 1)
  }
}

async function firstOf(answers: Promise<readonly Taken[]>): Promise<Taken> {
  return (await answers)[0] ?? {}
}
