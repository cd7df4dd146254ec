/** A sorted set of strings. It is kept in chunks, so that a change moves only a few of them. */

export class SortedNames {
  /** No chunk is empty. */
  private readonly chunks: string[][] = []
  private readonly chunkNames: number

  constructor(chunkNames = 256) {
    this.chunkNames = chunkNames
  }

  add(name: string): void {
    const [at, position] = this.placeOf(name)
    const chunk = (this.chunks[at] ??= [])
    if (chunk[position] === name) return
    chunk.splice(position, 0, name)
    if (chunk.length > this.chunkNames) this.chunks.splice(at + 1, 0, chunk.splice(chunk.length >> 1))
  }

  delete(name: string): void {
    const [at, position] = this.placeOf(name)
    const chunk = this.chunks[at]
    if (chunk?.[position] !== name) return
    if (chunk.length === 1) this.chunks.splice(at, 1)
    else chunk.splice(position, 1)
  }

  /** Returns a function that gives the names of `[start, end)` one by one; the set must not change meanwhile. */
  cursor(start: string, end: string | undefined, reverse: boolean): () => string | undefined {
    const { chunks } = this
    let [at, position] = this.placeOf(reverse ? end : start)
    return () => {
      if (reverse && position === 0) position = chunks[--at]?.length ?? 0
      else if (!reverse && position === chunks[at]?.length) [at, position] = [at + 1, 0]
      const name = chunks[at]?.[reverse ? --position : position++]
      return name !== undefined && name >= start && (end === undefined || name < end) ? name : undefined
    }
  }

  /** The chunk and position of the first name from `bound` on, or else the end of the last chunk. */
  private placeOf(bound: string | undefined): [at: number, position: number] {
    const { chunks } = this
    const isBelow = (name: string | undefined): boolean => bound === undefined || (name as string) < bound
    const at = countWhile(chunks.length - 1, (index) => isBelow(chunks[index]?.at(-1)))
    const chunk = chunks[at] ?? []
    return [at, countWhile(chunk.length, (index) => isBelow(chunk[index]))]
  }
}

/** Finds by binary search how many of the first `length` indexes pass a test that fails from some index on. */
function countWhile(length: number, passes: (index: number) => boolean): number {
  let low = 0
  for (let high = length; low < high;) {
    const middle = (low + high) >> 1
    if (passes(middle)) low = middle + 1
    else high = middle
  }
  return low
}
