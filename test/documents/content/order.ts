/**
 * The rules that a text keeps even where its order is not that of a merge. Two concurrent insertions are *tied* if no lasting
 * letter that both authors had is between them.
 *
 * 1. The text has exactly the right letters.
 * 2. An insertion keeps its order, and only authors who had it have written within it.
 * 3. It is on the side of every letter where its author put it. So the order of all insertions that are not tied is fixed.
 *    Only an author who saw tied ones in the other order may be disappointed, and only between those.
 */
interface Insertion {
  readonly change: number
  readonly word: string
  /** The text that its author had afterwards. */
  readonly view: string
}

export class TextOrder {
  private readonly seen: readonly ReadonlySet<number>[]
  private readonly byLetter = new Map<string, Insertion>()
  private readonly deletions: { readonly change: number; readonly letter: string }[] = []

  /** `seen` has the changes that the author of each change had. The last one is being made. */
  constructor(seen: readonly ReadonlySet<number>[]) {
    this.seen = seen
  }

  inserted(word: string, view: string): void {
    const insertion = { change: this.seen.length - 1, word, view }
    for (const letter of word) this.byLetter.set(letter, insertion)
  }

  deleted(letter: string): void {
    this.deletions.push({ change: this.seen.length - 1, letter })
  }

  /** Describes the first rule that the text of a document with these changes breaks. */
  faultOf(text: string, has: (change: number) => boolean): string | undefined {
    const insertions = [...new Set(this.byLetter.values())].filter(({ change }) => has(change))
    const gone = new Set(this.deletions.filter(({ change }) => has(change)).map(({ letter }) => letter))
    const wanted = insertions.flatMap(({ word }) => word.split('').filter((letter) => !gone.has(letter))).join('')
    if (text.split('').sort().join('') !== wanted) return `a text has the letters ${text}, not ${wanted}`
    for (const one of insertions) {
      const fault = this.split(one, text) ?? this.misplaced(one, text)
      if (fault !== undefined) return `in ${text}, change ${one.change} (${one.word} in ${one.view}) ${fault}`
    }
    return undefined
  }

  /** Describes an insertion that is parted from the one that it continues, by text that is concurrent with both. */
  partingIn(text: string): string | undefined {
    const parted = [...this.byLetter.values()].find((one) => this.isParted(one, text))
    return parted && `in ${text}, ${parted.word} is parted from its neighbour in ${parted.view}`
  }

  private split({ word }: Insertion, text: string): string | undefined {
    const left = common(word, text)
    if (left.length === 0) return undefined
    if (String(left) !== String(common(text, word))) return 'is out of order'
    const intruder = between(text, left[0], left.at(-1)).find((other) => !this.saw(other, word[0]))
    return intruder && `is split by ${intruder}`
  }

  private misplaced({ word, view }: Insertion, text: string): string | undefined {
    const [own] = common(word, text)
    if (own === undefined) return undefined
    const others = common(view, text).filter((letter) => !word.includes(letter))
    const isSwapped = (a: string, b: string): boolean =>
      view.indexOf(a) < view.indexOf(b) !== text.indexOf(a) < text.indexOf(b)
    // It has gone along with a letter of an earlier insertion. That is judged on its own, so a swap can begin only at a tie.
    const wrong = others.find((other) => isSwapped(own, other) && !others.some((third) => isSwapped(third, other)))
    return wrong && `is on the wrong side of ${wrong}`
  }

  private isParted({ word, view }: Insertion, text: string): boolean {
    const at = view.indexOf(word)
    const [left, right] = [view[at - 1], view[at + word.length]]
    for (const [own, neighbour, far] of [
      [word[0], left, right],
      [word.at(-1), right, left],
    ]) {
      if (neighbour === undefined || !text.includes(own) || !text.includes(neighbour)) continue
      // It continues the neighbour if both were typed at one cursor, with no other edit of that gap.
      const before = this.byLetter.get(neighbour).view
      if (before[before.indexOf(neighbour) + (neighbour === left ? 1 : -1)] !== far) continue
      const intruder = between(text, own, neighbour).find(
        (other) => !this.saw(other, neighbour) && !this.saw(own, other),
      )
      if (intruder !== undefined) return true
    }
    return false
  }

  private saw(letter: string, other: string): boolean {
    return this.seen[this.byLetter.get(letter).change].has(this.byLetter.get(other).change)
  }
}

function common(text: string, other: string): string[] {
  return text.split('').filter((letter) => other.includes(letter))
}

function between(text: string, a: string, b: string): string[] {
  const ends = [text.indexOf(a), text.indexOf(b)]
  return text.slice(Math.min(...ends) + 1, Math.max(...ends)).split('')
}
