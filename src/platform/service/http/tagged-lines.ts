/**
 * The form in which the command line and the dashboard ask for a stream of JSON answers, and its reader. Each line is
 * `{"item":MESSAGE}`, and the last one is `{"end":true}` or `{"error":FIELDS,"code":CODE}`. So no message can be taken for
 * an error, and a failure need not break the connection, which makes browsers drop what they have not read yet.
 */
import { NitroError, isErrorCode } from '../../../../base/index.ts'
import type { ErrorDetails, Executed } from '../../../../base/index.ts'

export const taggedType = 'application/vnd.nitrostate.tagged+jsonl'
export const itemStart = '{"item":'
export const endLine = '{"end":true}'
/** Has the code of an error before the first message. The reason of a `ServiceError` may look like any other code. */
export const errorCodeHeader = 'nitro-error-code'

interface ErrorFields {
  readonly reason?: unknown
  readonly message?: unknown
  readonly details?: ErrorDetails
  readonly executed?: Executed
}

/** Restores an error from its JSON form. Returns undefined for other values. */
export function errorFromFields(fields: unknown, code: unknown): NitroError | undefined {
  const { reason, message, details = {}, executed = 'maybe' } = Object(fields) as ErrorFields
  if (typeof reason !== 'string' || typeof message !== 'string') return undefined
  const name = typeof code === 'string' ? code : reason
  const error = new NitroError(isErrorCode(name) ? name : 'Unavailable', message, { details, executed })
  return Object.assign(error, { reason })
}

/** Yields the JSON text of each message. Throws the stream's error, or `ConnectionClosed` if its last line is missing. */
export async function* readTaggedLines(texts: AsyncIterable<string>): AsyncIterable<string> {
  let rest = ''
  for await (const text of texts) {
    const lines = text.split('\n')
    lines[0] = rest + lines[0]
    rest = lines.pop() ?? ''
    for (const line of lines) {
      if (line === endLine) return
      if (!line.startsWith(itemStart)) throw errorOfLine(line)
      yield line.slice(itemStart.length, -1)
    }
  }
  throw new NitroError('ConnectionClosed', 'the answer of the gateway broke off', { executed: 'maybe' })
}

function errorOfLine(line: string): NitroError {
  const malformed = new NitroError('MalformedFrame', 'the answer of the gateway has an unknown line')
  try {
    const { error, code } = JSON.parse(line) as Readonly<Record<string, unknown>>
    return errorFromFields(error, code) ?? malformed
  } catch {
    return malformed
  }
}
