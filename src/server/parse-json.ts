/** Parses the JSON of files and standard input, with errors that name the source and the line. */
import { NitroError, isNitroError, messageOf, parseExactJson } from '../../base/index.ts'

/** Parses JSON without rounding integers. Throws `InvalidArgument`, naming `what` and, if the JavaScript engine reports a position, the line. */
export function parseJson(text: string, what: string): unknown {
  if (text.trim() === '') throw new NitroError('InvalidArgument', `${what} is not JSON: it is empty`)
  try {
    return parseExactJson(text)
  } catch (error) {
    if (isNitroError(error)) throw new NitroError('InvalidArgument', `${what}: ${error.message}`)
    const reason = messageOf(error)
    const at = / at position (\d+)/.exec(reason)?.[1]
    const line = at === undefined ? '' : `, line ${text.slice(0, Number(at)).split('\n').length}`
    throw new NitroError('InvalidArgument', `${what} is not JSON${line}: ${reason}`, { cause: error })
  }
}
