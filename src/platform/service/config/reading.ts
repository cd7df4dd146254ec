/** What a schema makes of merged values. */
import { NitroError } from '../../../../base/index.ts'
import { parseJson } from '../codecs/json.ts'
import type { Schema, SchemaIssue } from '../definition/contract.ts'
import { textsOf } from '../definition/check.ts'
import { textsAt, withTexts } from './merge.ts'
import type { LooseText, Secrets } from './source.ts'

/** What was tried with a text that the schema refuses: its JSON, and then the text again, so that the issues of both are told. */
interface Attempt {
  isJson: boolean
  /** What the schema says of the JSON. */
  asJson?: string
}

/**
 * The value that a schema makes of a tree. Texts that it refuses are read as JSON. Throws `InvalidArgument` with all issues, and where the
 * refused texts stand.
 */
export async function readBy<T>(schema: Schema<unknown, T> | undefined, tree: unknown, secrets: Secrets): Promise<T> {
  const attempts = new Map<LooseText, Attempt>()
  const read = (text: LooseText): unknown => (attempts.get(text)?.isJson === true ? jsonOf(text) : text.text)
  for (;;) {
    const value = withTexts(tree, read)
    if (schema === undefined) return value as T
    const result = await schema['~standard'].validate(value)
    if (result.issues === undefined) return result.value
    const refused = new Map<LooseText, SchemaIssue>()
    for (const issue of result.issues) for (const text of textsAt(tree, pathOf(issue))) refused.set(text, issue)
    let isNew = false
    for (const [text, { message }] of refused) {
      const attempt = attempts.get(text)
      if (attempt?.isJson === false) continue
      if (attempt === undefined) attempts.set(text, { isJson: jsonOf(text) !== undefined })
      else Object.assign(attempt, { isJson: false, asJson: textsOf([{ message }])[0] })
      isNew = true
    }
    if (isNew) continue
    throw refusal(
      result.issues.map((issue) => withoutSecrets(issue, secrets)),
      tree,
      attempts,
    )
  }
}

/** Undefined for a text that is no JSON. */
function jsonOf({ text }: LooseText): unknown {
  try {
    return parseJson(text)
  } catch {
    return undefined
  }
}

function pathOf({ path = [] }: SchemaIssue): readonly PropertyKey[] {
  return path.map((part) => (typeof part === 'object' ? part.key : part))
}

/** Schemas quote what they refuse: a secret or a part of it, or an object around it, which shows by the name of its field. */
function withoutSecrets(issue: SchemaIssue, secrets: Secrets): SchemaIssue {
  const path = pathOf(issue)
  const mayShow = (secret: readonly string[]): boolean => {
    if (!secret.every((name, at) => at >= path.length || path[at] === name)) return false
    const field = secret[path.length]
    return field === undefined || issue.message.includes(`${JSON.stringify(field)}:`)
  }
  return secrets.some(mayShow) ? { path, message: 'the schema refuses a secret here' } : issue
}

function refusal(issues: readonly SchemaIssue[], tree: unknown, attempts: ReadonlyMap<LooseText, Attempt>): NitroError {
  const texts = textsOf(issues).map((told, at) => {
    const [text, ...others] = textsAt(tree, pathOf(issues[at] as SchemaIssue))
    if (text === undefined || others.length > 0) return told
    const asJson = attempts.get(text)?.asJson
    return `${told} (${text.place}${asJson === undefined ? '' : `; as JSON: ${asJson}`})`
  })
  return new NitroError('InvalidArgument', `the configuration is wrong: ${texts.join('; ')}`, {
    details: { issues: texts },
  })
}
