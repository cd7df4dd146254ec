/** Reads text and JSON from files and standard input, with errors that name the source and the line. */
import {
  InputDecoder,
  NitroError,
  concatBytes,
  decodeInput,
  isNitroError,
  messageOf,
  parseExactJson,
} from '../../base/index.ts'

const headBytes = 4

/** Whether the bytes are surely UTF-8: no other encoding begins with two ASCII bytes. So a short line need not wait for the next line. */
function isPlain(head: Uint8Array): boolean {
  return head.length >= 2 && head.every((byte) => byte > 0 && byte < 0x80)
}

/** Decodes chunks as they arrive. Throws `InvalidArgument`, which says that `what` is not text, and in which line. */
export async function* decodeChunks(chunks: AsyncIterable<Uint8Array>, what: string): AsyncGenerator<string> {
  let head: Uint8Array = new Uint8Array(0)
  let decoder: InputDecoder | undefined
  for await (const chunk of chunks) {
    if (decoder !== undefined) {
      yield decoder.next(chunk)
      continue
    }
    head = concatBytes([head, chunk])
    if (head.length < headBytes && !isPlain(head)) continue
    decoder = new InputDecoder(head, what)
    yield decoder.next(head)
  }
  yield decoder === undefined ? decodeInput(head, what) : decoder.end()
}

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
