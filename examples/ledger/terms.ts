/** What the members, the companies and the page have in common. */

export const companies: readonly string[] = ['acme', 'birch', 'cobalt', 'delta']

/** The program by which a company pays. */
export const programOf = (company: string): string => `ledger-${company}`

/** The arguments of the method `pay`. */
export type Order = { readonly to: string; readonly amount: number; readonly note: string }

/** Its result. The number tells a second payment from a second receipt for the same one. */
export type Payment = Order & { readonly number: number; readonly from: string }
