/** Derives from the number of a job what the producer and the workers do with it. */

const rareKinds = [
  'fails for good',
  'fails once',
  'fails after its transaction',
  'adds a receipt',
  'is due soon',
  'is due tomorrow',
  'is cancelled while delayed',
  'is cancelled while workers compete',
] as const

export const ttlMs = 3_000

export function kindOf(number: number): (typeof rareKinds)[number] | 'plain' {
  return rareKinds[number % 101] ?? 'plain'
}

/** Neighbours share a key, so that they would overtake each other. A delayed job has no fixed place in its key's order. */
export function keyOf(number: number): string | undefined {
  return number % 10 === 0 && delayOf(number) === undefined ? `k${Math.floor(number / 50)}` : undefined
}

/** The other jobs succeed by returning, after they have written their number into a file. */
export function hasTransaction(number: number): boolean {
  return kindOf(number) !== 'plain' || keyOf(number) !== undefined
}

export function delayOf(number: number): number | undefined {
  const kind = kindOf(number)
  if (kind === 'is due soon') return 1_000
  return kind === 'is due tomorrow' || kind === 'is cancelled while delayed' ? 86_400_000 : undefined
}
