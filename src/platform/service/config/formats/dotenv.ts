/**
 * Reads `.env` files. Node's parser reports no errors: depending on its version, it skips a malformed line, joins it
 * with the next one, or cuts its value short. So it is given one checked assignment at a time.
 */
import util from 'node:util'
import { NitroError } from '../../../../../base/index.ts'
import type { Variable } from '../variables.ts'

/** An optional assignment, whose value may span lines if it is quoted, and the rest of its last line. */
const statements =
  /[ \t]*(?:(?:export[ \t]+)?([\w.-]+)[ \t]*=[ \t]*("[^"]*"|'[^']*'|`[^`]*`|(?!["'`])[^#\n]*|))?([^\n]*)\n/gy

/** Lines must end with a line feed alone. Throws `InvalidArgument`. */
export function readDotenv(text: string, path: string): readonly Variable[] {
  const variables = new Map<string, Variable>()
  let line = 1
  for (const [whole, name, value = '', rest = ''] of `${text}\n`.matchAll(statements)) {
    const problem = problemOf(whole.slice(0, -rest.length - 1), value, rest)
    if (problem !== undefined) throw new NitroError('InvalidArgument', `invalid variable at line ${line}: ${problem}`)
    if (name !== undefined) {
      const { VALUE = '' } = util.parseEnv(`VALUE=${value.trim()}\n`) as { VALUE?: string }
      variables.set(name, { name, text: VALUE, place: `variable ${name} in ${path}, line ${line}` })
    }
    line += whole.split('\n').length - 1
  }
  return [...variables.values()]
}

function problemOf(assignment: string, value: string, rest: string): string | undefined {
  const isQuoted = /^["'`]/.test(value)
  // Node takes such a # for a comment, while shells and Docker take it for a part of the value.
  if (!isQuoted && rest.startsWith('#') && /\S$/.test(assignment))
    return 'put a value with # in quotes, or a space before a comment'
  if (/^\s*(?:#|$)/.test(rest)) return undefined
  if (isQuoted) return 'text follows the closing quote; put a value that has quotes in quotes of another kind'
  return assignment.includes('=') ? 'the closing quote is missing' : 'expected NAME=value'
}
