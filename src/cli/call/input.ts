/**
 * Reads the `--json` input of `nitrostate call` from the argument itself, a file or standard input, as one message or a
 * stream of messages.
 */
import { createReadStream } from 'node:fs'
import { NitroError, messageOf, utf8 } from '../../../base/index.ts'
import { homePath } from '../../server/index.ts'
import { decodeChunks } from '../../text/index.ts'
import { note, type CliContext } from '../context.ts'
import { jsonTexts } from '../json-records.ts'

/** Larger than the default message limit of an app. */
const lengthMax = 4 << 20

/** Reads the whole input as one message. Throws `InvalidArgument`, `RequestTooLarge`. */
export async function oneMessage(context: CliContext, given: string, mayBeEmpty = false): Promise<Uint8Array> {
  let text = ''
  for await (const part of textOf(context, given)) {
    text += part
    if (text.length > lengthMax) throw new NitroError('RequestTooLarge', 'the input has more than 4 MiB')
  }
  if (text.trim() === '') {
    const source = given === '-' ? 'standard input' : given
    const message = `--json: ${source} is empty; for a call without input, leave --json out`
    if (!mayBeEmpty || text !== '') throw new NitroError('InvalidArgument', message)
    await note(context, message)
  }
  return utf8(text)
}

/** Yields each JSON value as soon as it is complete. The input has one value per line, or is a single array. */
export async function* manyMessages(context: CliContext, given: string): AsyncIterable<Uint8Array> {
  for await (const { text } of jsonTexts(textOf(context, given))) yield utf8(text)
}

async function* textOf(context: CliContext, given: string): AsyncIterable<string> {
  if (/^\s*[{["]/.test(given)) return yield given
  if (given === '-') return yield* decodeChunks(context.stdin.chunks(), 'standard input')
  const path = homePath(given)
  try {
    yield* decodeChunks(createReadStream(path), path)
  } catch (error) {
    if (error instanceof NitroError) throw error
    throw new NitroError('InvalidArgument', `cannot read ${path}: ${messageOf(error)}`, { cause: error })
  }
}
