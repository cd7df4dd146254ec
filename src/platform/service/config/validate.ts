/**
 * Validates merged configuration values with a schema. Untyped strings, such as environment variables, are tried as
 * JSON and as booleans if the schema rejects them as strings.
 */
import { NitroError } from '../../../../base/index.ts'
import { formatIssues } from '../../../api/codec.ts'
import { parseJson } from '../codecs/json.ts'
import { booleanOf } from '../codecs/texts.ts'
import type { Schema, SchemaIssue } from '../definition/contract.ts'
import { textsAt, withTexts, withoutLink } from './merge.ts'
import { ServiceLink } from './source.ts'
import type { LooseText, Secrets } from './source.ts'

/** A string that the schema rejects is read in these ways in turn. It ends as a string, so that both issues can be reported. */
type Reading = 'json' | 'boolean' | 'text'

/** Names the source of the value at a path, if it is known. */
type PlaceOf = (path: readonly PropertyKey[]) => string | undefined

interface Attempt {
  readonly reading: Reading
  /** The schema's issue for the JSON interpretation. */
  readonly asJson?: string | undefined
}

/**
 * Returns the schema's output for a tree. For example, `PORT=8080` is first offered as `'8080'`, and as `8080` if that
 * is rejected. Throws `InvalidArgument` with all issues and the origin of each rejected value.
 */
export async function validateConfig<T>(
  schema: Schema<unknown, T> | undefined,
  tree: unknown,
  secrets: Secrets,
  placeOf: PlaceOf,
): Promise<T> {
  const attempts = new Map<LooseText, Attempt>()
  const read = (text: LooseText): unknown => readAs(attempts.get(text)?.reading ?? 'text', text)
  for (;;) {
    const value = withTexts(tree, read)
    if (schema === undefined) return value as T
    const result = await schema['~standard'].validate(value)
    if (result.issues === undefined) return result.value
    const refused = new Map<LooseText, SchemaIssue>()
    for (const issue of result.issues) for (const text of textsAt(tree, pathOf(issue))) refused.set(text, issue)
    const untried = [...refused].filter(([text]) => attempts.get(text)?.reading !== 'text')
    for (const [text, issue] of untried) attempts.set(text, nextAttempt(attempts.get(text), text, issue))
    if (untried.length > 0) continue
    const link = [...refused.keys()].find((text) => text instanceof ServiceLink)
    if (link !== undefined) return validateConfig(schema, withoutLink(tree, link) ?? {}, secrets, placeOf)
    throw validationError(
      result.issues.map((issue) => withoutSecrets(issue, secrets)),
      tree,
      attempts,
      placeOf,
    )
  }
}

function nextAttempt(last: Attempt | undefined, text: LooseText, { message }: SchemaIssue): Attempt {
  if (last === undefined) return { reading: 'json' }
  if (last.reading !== 'json') return { ...last, reading: 'text' }
  return {
    reading: 'boolean',
    asJson: jsonOf(text.text) === undefined ? undefined : formatIssues([{ message }])[0],
  }
}

/** A text that cannot be read in this way keeps its previous reading, since the issue may be that of a neighbour. */
function readAs(reading: Reading, text: LooseText): unknown {
  if (reading === 'text') return text.text
  const value = (reading === 'boolean' ? booleanOf(text.text) : undefined) ?? jsonOf(text.text)
  return value === undefined ? text.text : value
}

/** Returns undefined if the text is not valid JSON. */
export function jsonOf(text: string): unknown {
  try {
    return parseJson(text)
  } catch {
    return undefined
  }
}

function pathOf({ path = [] }: SchemaIssue): readonly PropertyKey[] {
  return path.map((part) => (typeof part === 'object' ? part.key : part))
}

/**
 * Redacts an issue that may quote a secret. That applies to issues at or below a secret's path, and to issues on an
 * enclosing object whose message contains the field that leads to the secret.
 */
function withoutSecrets(issue: SchemaIssue, secrets: Secrets): SchemaIssue {
  const path = pathOf(issue)
  const mayShow = (secret: readonly string[]): boolean => {
    if (!secret.every((name, at) => at >= path.length || path[at] === name)) return false
    const field = secret[path.length]
    return field === undefined || issue.message.includes(`${JSON.stringify(field)}:`)
  }
  return secrets.some(mayShow) ? { path, message: 'the schema refuses a secret here' } : issue
}

function validationError(
  issues: readonly SchemaIssue[],
  tree: unknown,
  attempts: ReadonlyMap<LooseText, Attempt>,
  placeOf: PlaceOf,
): NitroError {
  const texts = formatIssues(issues).map((issueText, at) => {
    const path = pathOf(issues[at] as SchemaIssue)
    const [text, ...others] = textsAt(tree, path)
    const place = text?.place ?? placeOf(path)
    if (place === undefined || others.length > 0) return issueText
    const asJson = text && attempts.get(text)?.asJson
    return `${issueText} (${place}${asJson === undefined ? '' : `; as JSON: ${asJson}`})`
  })
  return wrongConfig(texts)
}

export function wrongConfig(issues: readonly string[]): NitroError {
  return new NitroError('InvalidArgument', `the configuration is wrong: ${issues.join('; ')}`, {
    details: { issues },
  })
}
