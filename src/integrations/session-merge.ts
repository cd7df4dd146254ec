/**
 * Applies the changes of one request to a session that other requests may have written since it was read. The unit is the top-level
 * field, and of two changes of one field the later wins.
 *
 * A request may have relied on any field that it has read, as a check of a second factor relies on the user's name. So if another
 * request has replaced the value of a field that this one left alone, only the removals of this one apply. So it is if this request replaces
 * the user, and another has added a field for the previous one.
 */

/** The JSON of each top-level field. */
export type Fields = ReadonlyMap<string, string>

export interface Changes {
  /** The session as the request last read or wrote it. */
  readonly before: Fields
  readonly after: Fields
  /** The fields that the request has added, changed or deleted. */
  readonly names: ReadonlySet<string>
}

export interface Merged {
  readonly value: object
  /** The fields whose changes were left out. */
  readonly dropped: readonly string[]
}

/** Programs also log out with `session.user = null`, and Passport does it by emptying its object. */
function isFilled(json: string | undefined): boolean {
  return json !== undefined && json !== 'null' && json !== '{}'
}

/** Only its name tells the user's field from one such as `page`, whose change must merge with the additions of others. */
const userField = /user|passport|account|login|auth|identity|principal|email|^(?:uid|sub)$/i

export function fieldsOf(json: string): Fields {
  return new Map(Object.entries(JSON.parse(json) as object).map(([name, value]) => [name, JSON.stringify(value)]))
}

export function changedNames(before: Fields, after: Fields): string[] {
  return [...before.keys(), ...after.keys()].filter((name) => before.get(name) !== after.get(name))
}

/** Leaves `cookie` as it is stored, because each request renews it. */
export function merge({ before, after, names }: Changes, stored: object): Merged {
  const result = new Map(Object.entries(stored))
  const isStored = (name: string, json: string | undefined): boolean => JSON.stringify(result.get(name)) === json
  const leftAlone = [...result.keys()].filter((name) => name !== 'cookie' && !names.has(name))
  const replacesUser = (name: string): boolean =>
    userField.test(name) &&
    isFilled(JSON.stringify(result.get(name))) &&
    isFilled(after.get(name)) &&
    !isStored(name, after.get(name))
  const changesUser = [...names].some(replacesUser)
  const isOutdated = leftAlone.some((name) => (before.has(name) ? !isStored(name, before.get(name)) : changesUser))
  const dropped: string[] = []
  for (const name of names) {
    const json = after.get(name)
    if (name === 'cookie') continue
    if (json === undefined) result.delete(name)
    else if (!isOutdated || (before.has(name) && !isFilled(json))) result.set(name, JSON.parse(json))
    else if (!isStored(name, json)) dropped.push(name)
  }
  return { value: Object.fromEntries(result), dropped }
}
