/**
 * A text that never drops history: the tree of FugueMax (M. Weidner, M. Kleppmann, 2023), with every letter that was ever typed.
 * It is told only what authors do, and nothing about folds or rebases.
 */
interface Letter {
  readonly name: string
  readonly change: number
  readonly writer: number
  readonly left: Letter | undefined
  readonly right: Letter | undefined
  readonly before: Letter[]
  readonly behind: Letter[]
  readonly deletedBy: number[]
}

export class WholeText {
  private readonly seen: readonly ReadonlySet<number>[]
  private readonly top: Letter[] = []
  private readonly byName = new Map<string, Letter>()

  /** `seen` has the changes that the author of each change had. The last one is being made. */
  constructor(seen: readonly ReadonlySet<number>[]) {
    this.seen = seen
  }

  /** `after` is the letter in front of the author's cursor. */
  insert(word: string, after: string | undefined, writer: number): void {
    const change = this.seen.length - 1
    const all = this.letters()
    const known = new Set(all.filter((one) => this.seen[change].has(one.change)))
    // After a restore, an author may have a letter without its neighbours. They count as deleted.
    for (const one of known) for (const origin of [one.left, one.right]) if (origin !== undefined) known.add(origin)
    let left = this.byName.get(after)
    const right = all.slice(all.indexOf(left) + 1).find((one) => known.has(one))
    const rankOf = (one: Letter): number => (one.right === undefined ? all.length : all.indexOf(one.right))
    for (const name of word) {
      const letter = { name, change, writer, left, right, before: [], behind: [], deletedBy: [] }
      const behind = left?.behind ?? this.top
      const siblings = behind.some((one) => known.has(one)) ? right.before : behind
      siblings.push(letter)
      siblings.sort((a, b) => rankOf(b) - rankOf(a) || a.writer - b.writer)
      this.byName.set(name, (left = letter))
    }
  }

  delete(name: string): void {
    this.byName.get(name).deletedBy.push(this.seen.length - 1)
  }

  /** The text of a document that has exactly these changes. */
  textWith(has: (change: number) => boolean): string {
    const left = this.letters().filter(({ change, deletedBy }) => has(change) && !deletedBy.some(has))
    return left.map(({ name }) => name).join('')
  }

  /**
   * Compares two orders of the same letters. Returns the first stretch that differs although no two changes that have
   * written within it, or right beside it, have crossed.
   */
  unexplained(wanted: string, found: string, haveCrossed: (a: number, b: number) => boolean): string | undefined {
    const all = this.letters()
    const rankAt = (at: number): number => all.indexOf(this.byName.get(wanted[at]))
    for (let start = 0, end = 1; start < wanted.length; start = end++) {
      if (wanted[start] === found[start]) continue
      for (let at = start; at < end; at++) end = Math.max(end, found.indexOf(wanted[at]) + 1)
      const near = all.slice(Math.max(0, rankAt(start - 1)), end < wanted.length ? rankAt(end) + 1 : undefined)
      if (!near.some((a) => near.some((b) => haveCrossed(a.change, b.change)))) return found.slice(start, end)
    }
    return undefined
  }

  private letters(some = this.top, all: Letter[] = []): Letter[] {
    for (const one of some) {
      this.letters(one.before, all).push(one)
      this.letters(one.behind, all)
    }
    return all
  }
}
