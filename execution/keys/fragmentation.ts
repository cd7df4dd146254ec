/** The rule by which the tables of keys and records give memory back after deletes. */

/** Whether more than an eighth of a table is unused, and more than two of its pieces. All three have the same unit. */
export function isFragmented(unused: number, total: number, piece: number): boolean {
  return unused > Math.max(total / 8, 2 * piece)
}
