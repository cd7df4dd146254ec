/**
 * The search at the core of the linearizability checker. It looks for an order of operations that agrees with real time
 * and that a sequential model explains. The algorithm is that of Wing and Gong, with Lowe's list of calls and returns
 * and his cache of tried states (J. Wing, C. Gong, "Testing and verifying concurrent objects", 1993; G. Lowe, "Testing
 * for linearizability", 2017).
 *
 * The search places one operation after the other. The candidates are the calls before the first remaining return. For
 * example:
 *
 *     A: put 1     |-------|
 *     B: put 2        |-------|
 *     C: get -> 1                |---|
 *
 * A and B overlap, so either may come first. After A, B the value is 2 and the model rejects C. The search backtracks
 * and finds B, A, C. If B had been called after A returned, there would be no other order to try, which is a violation.
 *
 * An operation of unknown outcome may take effect at any time after its call, or never. So it has no return, and the
 * search may leave it out. Many such operations would make the search exponential, so there are two rules for them.
 * First, if several of them have the same effect on every state, the earliest is used first, because it fits wherever a
 * later one fits. Second, a state is not tried again with more of them used up than before: if the search failed with
 * more operations to choose from, it also fails with fewer.
 *
 * If an answered operation may come next and does not change the state, such as a read, it is placed at once. That
 * excludes no solution.
 */

/**
 * A sequential specification. It decides whether an operation can have its outcome in a state, and which state follows.
 */
export interface Model<State, Op> {
  readonly initial: State
  /** The state after `op`, which is the same object if nothing changes; undefined if `op` can't have had its answer in this state. */
  step(state: State, op: Op): State | undefined
  /** A text that is equal for equal states, and different for different states. */
  key(state: State): string
  /** A text for an operation of unknown outcome. Operations with the same text have the same effect on every state. Default: all differ. */
  alike?(op: Op): string
  /** A number from the answer of an operation, such as a revision, if there is one. Operations with a rank take effect in its order. */
  rank?(op: Op): number | undefined
}

/** An operation with the times of its call and return; `returned` is infinite if the outcome is unknown. */
export interface Timed<Op> {
  readonly op: Op
  readonly called: number
  readonly returned: number
}

/** The result of the search. `unknown` means that the search was given up, so nothing is proved. */
export type Verdict =
  | { readonly kind: 'linearizable' }
  | { readonly kind: 'unknown' }
  /** `stuck` has the operations that could not be placed next: at least one of them contradicts the operations before it. */
  | { readonly kind: 'violation'; readonly explained: number; readonly stuck: readonly number[] }

/** One call or return in the list of events that are not yet placed. */
interface Node {
  readonly op: number
  /** The return of a call; undefined for a return itself, and for a call without a return. */
  readonly match: Node | undefined
  readonly isReturn: boolean
  before: Node
  after: Node | undefined
}

/** The number of model steps after which the search is given up. */
export const searchStepsMax = 2_000_000

/** Searches for an order. `operations` may be given in any order. */
export function linearize<State, Op>(
  model: Model<State, Op>,
  operations: readonly Timed<Op>[],
  stepsMax: number = searchStepsMax,
): Verdict {
  return new Search(model, operations, stepsMax).run()
}

class Search<State, Op> {
  private readonly model: Model<State, Op>
  private readonly operations: readonly Timed<Op>[]
  private readonly head: Node
  /** For each operation, the operation that must be placed before it by rank, or by the first rule for unknown outcomes; or -1. */
  private readonly earlier: readonly number[]
  private readonly answered: Bits
  private readonly used: Bits
  /** For each set of placed answered operations and state: the sets of used operations of unknown outcome with which it was tried. */
  private readonly tried = new Map<string, Bits[]>()
  private state: State
  private stepsLeft: number

  constructor(model: Model<State, Op>, operations: readonly Timed<Op>[], stepsMax: number) {
    this.model = model
    this.operations = operations
    this.head = eventsOf(operations)
    this.earlier = earlierOf(model, operations)
    this.answered = new Bits(operations.length)
    this.used = new Bits(operations.length)
    this.state = model.initial
    this.stepsLeft = stepsMax
  }

  run(): Verdict {
    const needed = this.operations.filter((one) => one.returned !== Infinity).length
    const order: { readonly node: Node; readonly state: State; readonly forced: boolean }[] = []
    let left = needed
    let best: { readonly explained: number; readonly stuck: readonly number[] } = { explained: -1, stuck: [] }
    let at = this.first(true)
    while (left > 0) {
      if (this.stepsLeft < 0) return { kind: 'unknown' }
      if (at !== undefined) {
        const { state } = this
        if (this.place(at)) {
          order.push({ node: at, state, forced: at.match !== undefined && this.state === state })
          if (at.match !== undefined) left--
          at = this.first(true)
        } else at = this.next(at)
        continue
      }
      // Every operation that could come here was tried.
      if (needed - left > best.explained) best = { explained: needed - left, stuck: openCalls(this.head) }
      const last = order.pop()
      if (last === undefined) return { kind: 'violation', ...best }
      this.backtrack(last.node, last.state)
      if (last.node.match !== undefined) left++
      at = last.forced ? undefined : this.next(last.node)
    }
    return { kind: 'linearizable' }
  }

  /** The first call that may come next. Calls with an answer are tried before calls without an answer. */
  private first(withAnswer: boolean): Node | undefined {
    return this.from(this.head.after, withAnswer)
  }

  private next(node: Node): Node | undefined {
    return this.from(node.after, node.match !== undefined)
  }

  private from(start: Node | undefined, withAnswer: boolean): Node | undefined {
    for (let node = start; node !== undefined && !node.isReturn; node = node.after) {
      if ((node.match !== undefined) !== withAnswer) continue
      if (this.mayPlace(node.op, withAnswer)) return node
    }
    return withAnswer ? this.first(false) : undefined
  }

  private mayPlace(op: number, withAnswer: boolean): boolean {
    const earlier = this.earlier[op] as number
    return earlier < 0 || (withAnswer ? this.answered : this.used).has(earlier)
  }

  /** Places a call next, if the model allows it and the resulting state was not tried before. */
  private place(node: Node): boolean {
    this.stepsLeft--
    const next = this.model.step(this.state, (this.operations[node.op] as Timed<Op>).op)
    if (next === undefined) return false
    const bits = node.match === undefined ? this.used : this.answered
    bits.set(node.op)
    if (this.wasTried(next)) {
      bits.clear(node.op)
      return false
    }
    this.state = next
    unlink(node)
    if (node.match !== undefined) unlink(node.match)
    return true
  }

  private backtrack(node: Node, state: State): void {
    const bits = node.match === undefined ? this.used : this.answered
    bits.clear(node.op)
    if (node.match !== undefined) relink(node.match)
    relink(node)
    this.state = state
  }

  private wasTried(state: State): boolean {
    const key = `${this.answered.text()}|${this.model.key(state)}`
    const sets = this.tried.get(key)
    if (sets === undefined) this.tried.set(key, [this.used.clone()])
    else if (sets.some((set) => set.within(this.used))) return true
    else sets.push(this.used.clone())
    return false
  }
}

function earlierOf<State, Op>(model: Model<State, Op>, operations: readonly Timed<Op>[]): number[] {
  const earlier = operations.map(() => -1)
  const all = [...operations.entries()].map(([i, { op, called, returned }]) => ({
    i,
    op,
    called,
    open: returned === Infinity,
  }))
  const latest = new Map<string, number>()
  for (const { i, op } of all.filter((one) => one.open).toSorted((a, b) => a.called - b.called)) {
    const text = model.alike?.(op)
    if (text === undefined) continue
    earlier[i] = latest.get(text) ?? -1
    latest.set(text, i)
  }
  let before = -1
  const ranked = all.flatMap(({ i, op, open }) => {
    const rank = open ? undefined : model.rank?.(op)
    return rank === undefined ? [] : [{ i, rank }]
  })
  for (const { i } of ranked.toSorted((a, b) => a.rank - b.rank)) {
    earlier[i] = before
    before = i
  }
  return earlier
}

/** A list of calls and returns in the order of their times, after a head node. */
function eventsOf<Op>(operations: readonly Timed<Op>[]): Node {
  const head: Node = { op: -1, match: undefined, isReturn: false, before: undefined as never, after: undefined }
  const events: { readonly moment: number; readonly node: Node }[] = []
  for (const [op, { called, returned }] of operations.entries()) {
    const blank = { op, before: head, after: undefined }
    const end: Node | undefined = returned === Infinity ? undefined : { ...blank, match: undefined, isReturn: true }
    events.push({ moment: called, node: { ...blank, match: end, isReturn: false } })
    if (end !== undefined) events.push({ moment: returned, node: end })
  }
  // At equal times the call comes before the return, so that the two operations overlap.
  events.sort((a, b) => a.moment - b.moment || Number(a.node.isReturn) - Number(b.node.isReturn))
  let before = head
  for (const { node } of events) {
    node.before = before
    before.after = node
    before = node
  }
  return head
}

function unlink(node: Node): void {
  node.before.after = node.after
  if (node.after !== undefined) node.after.before = node.before
}

function relink(node: Node): void {
  node.before.after = node
  if (node.after !== undefined) node.after.before = node
}

/** The calls before the first remaining return, and the call of that return. */
function openCalls(head: Node): readonly number[] {
  const out: number[] = []
  for (let node = head.after; node !== undefined; node = node.after) {
    if (!node.isReturn) out.push(node.op)
    else return [...new Set([node.op, ...out])]
  }
  return out
}

/** A set of small numbers. */
class Bits {
  private readonly words: Uint16Array

  constructor(size: number) {
    this.words = new Uint16Array(Math.ceil(size / 16))
  }

  has(bit: number): boolean {
    return ((this.words[bit >> 4] as number) & (1 << (bit & 15))) !== 0
  }

  set(bit: number): void {
    this.words[bit >> 4] = (this.words[bit >> 4] as number) | (1 << (bit & 15))
  }

  clear(bit: number): void {
    this.words[bit >> 4] = (this.words[bit >> 4] as number) & ~(1 << (bit & 15))
  }

  clone(): Bits {
    const copy = new Bits(16 * this.words.length)
    copy.words.set(this.words)
    return copy
  }

  /** Whether this set is a subset of `other`. */
  within(other: Bits): boolean {
    for (let i = 0; i < this.words.length; i++) {
      if (((this.words[i] as number) & ~(other.words[i] as number)) !== 0) return false
    }
    return true
  }

  /** A text that is equal for equal sets. */
  text(): string {
    return String.fromCharCode(...this.words)
  }
}
