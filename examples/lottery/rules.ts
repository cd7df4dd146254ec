/** What the organiser and the page agree on. */
import type { ShownDraw } from 'nitrostate/draws'

/** All that is public, in the order in which it becomes so. The key is not here: it is in the link. */
export interface Lottery {
  readonly entrants: string[]
  isClosed: boolean
  draw?: ShownDraw
}

export const hex = (bytes: Uint8Array): string => [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')

/**
 * The name follows from the list alone. So nobody can choose it, and the value fits no other list, nor another order.
 * If you hold several lotteries, announce a number for each with the key, and put that in, too.
 */
export async function nameOf(entrants: readonly string[]): Promise<string> {
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(JSON.stringify(entrants)))
  return `lottery/${hex(new Uint8Array(hash))}`
}
