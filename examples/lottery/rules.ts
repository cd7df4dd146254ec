/** The lottery rules that the organiser and the page share: the public state, and how the draw's name is derived. */
import type { ShownDraw } from 'nitrostate/draws'

/** The public state, in the order in which it is published. The key is published separately, in the link. */
export interface Lottery {
  readonly entrants: string[]
  isClosed: boolean
  draw?: ShownDraw
}

export const hex = (bytes: Uint8Array): string => [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')

/**
 * Derives the draw's name from a hash of the list, so that nobody can choose it, and the value is valid for no other
 * list or order. If you hold several lotteries, publish a number for each together with the key, and include it in the
 * name.
 */
export async function nameOf(entrants: readonly string[]): Promise<string> {
  const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(JSON.stringify(entrants)))
  return `lottery/${hex(new Uint8Array(hash))}`
}
