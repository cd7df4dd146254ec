/** Keeps what a record would lose when it is read and written back. A record holds the output of its schema. */
import { UnknownFields, changedParts, partAt, removedParts, unchangedParts, withParts } from '../../../store/index.ts'
import type { Replacement } from '../../../store/index.ts'

/**
 * For a put with the version of the record. Returns the output with the stored fields that the schema strips, and with the stored form
 * of unchanged fields. Throws `InvalidArgument`.
 */
export async function writtenBack(replacement: Replacement): Promise<unknown> {
  const { read, input, output } = replacement
  const unchanged = await unchangedParts(replacement)
  const forms = unchanged.map(({ path, from }) => ({ path, value: partAt(read, from) }))
  const written = withParts(output, forms)
  const mayDrop = changedParts(read, written).some(({ value }) => value === undefined || Array.isArray(value))
  const unknown = mayDrop ? UnknownFields.of(read, await withoutUnknownFields(replacement)) : undefined
  return unknown?.carry(input, written) ?? written
}

/**
 * Runs the schema to tell the fields that it strips from those that the caller has removed. It may refuse the stored record, which can
 * be older than it. The input with the removed fields then stands in.
 */
async function withoutUnknownFields({ validate, read, input, output }: Replacement): Promise<unknown> {
  const absent = removedParts(read, output).filter(({ path }) => partAt(input, path) === undefined)
  const removed = absent.map(({ path, before }) => ({ path, value: before }))
  for (const value of [read, withParts(input, removed)]) {
    try {
      return withParts(read, removedParts(value, await validate(value)))
    } catch {
      // The next value is closer to the input, which is valid.
    }
  }
  // An optional field may be undefined. A strict schema refuses even that for a field it does not know, and so refuses the write.
  const names = absent.flatMap(({ path }) => (path.length === 1 ? path : []))
  const emptied = Object.fromEntries(names.map((name) => [name, undefined]))
  const known = names.length === 0 ? {} : ((await validate({ ...emptied, ...(input as object) })) as object)
  const unknown = names.filter((name) => !(name in known)).map((name) => ({ path: [name], value: undefined }))
  return withParts(read, [...removedParts(input, output), ...unknown])
}
