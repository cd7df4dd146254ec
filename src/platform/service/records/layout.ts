/**
 * The list of a table's indexes. It only grows, because records and running apps know an index by its position. A removed
 * index leaves a placeholder. See ADR 0085.
 */
import { NitroError } from '../../../../base/index.ts'

export const indexesMax = 16
/** The keys of an index begin with a number from 1 to this one. Later positions use the numbers again. */
export const indexNumbers = 64

const placeholderPrefix = '\0removed index '

export interface Layout {
  /** Fields and placeholders, all different. */
  readonly fields: readonly string[]
  /** The indexes at the first `whole` positions are complete. Later ones still need a backfill. */
  readonly whole: number
}

/** Leaves out the placeholders. */
export function indexedFields(fields: readonly string[]): readonly string[] {
  return fields.filter((field) => !field.startsWith(placeholderPrefix))
}

function prefixAt(position: number): string {
  return String.fromCharCode((position % indexNumbers) + 1)
}

/** The key prefix of a field's index. */
export function indexOf({ fields }: Pick<Layout, 'fields'>, field: string): string {
  return prefixAt(fields.indexOf(field))
}

function isInUse(fields: readonly string[], prefix: string): boolean {
  return indexedFields(fields).some((field) => indexOf({ fields }, field) === prefix)
}

/** The key prefixes that only removed indexes have had. */
export function unusedPrefixes({ fields }: Layout): readonly string[] {
  const prefixes = fields.slice(0, indexNumbers).map((_, position) => prefixAt(position))
  return prefixes.filter((prefix) => !isInUse(fields, prefix))
}

/** Returns undefined if the layout has all these indexes already. Throws `LimitExceeded`. */
export function withIndexes(table: string, layout: Layout | undefined, wanted: readonly string[]): Layout | undefined {
  const fields = [...(layout?.fields ?? [])]
  const missing = [...new Set(wanted)].filter((field) => !fields.includes(field))
  if (layout !== undefined && missing.length === 0) return undefined
  const count = indexedFields(fields).length + missing.length
  if (count > indexesMax) {
    const others = indexedFields(fields).filter((field) => !wanted.includes(field))
    const problem = `with ${missing.join(', ')}, ${table} would have ${count} indexes; at most ${indexesMax} are allowed`
    const advice = `Remove those that no app uses any more with app.removeIndex('${table}', field)`
    throw new NitroError('LimitExceeded', `${problem}. ${advice}. Not declared here are: ${others.join(', ')}`)
  }
  for (const field of missing) {
    while (isInUse(fields, prefixAt(fields.length))) fields.push(placeholderPrefix + fields.length)
    fields.push(field)
  }
  // A table without a layout has no records yet.
  return { fields, whole: layout?.whole ?? fields.length }
}

/** Returns undefined if the layout has none of these indexes. */
export function withoutIndexes({ fields, whole }: Layout, unwanted: readonly string[]): Layout | undefined {
  if (!indexedFields(fields).some((field) => unwanted.includes(field))) return undefined
  return { fields: fields.map((field, at) => (unwanted.includes(field) ? placeholderPrefix + at : field)), whole }
}
