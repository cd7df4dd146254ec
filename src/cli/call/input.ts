/** What `--json` gives: one message, or many. */
import { createReadStream } from 'node:fs'
import { NitroError, messageOf, utf8 } from '../../../base/index.ts'
import { decodeChunks, homePath } from '../../server/index.ts'
import type { CliContext } from '../context.ts'
import { jsonTexts } from '../json-records.ts'

/** More than any app takes by default. */
const lengthMax = 4 << 20

/** The whole text. Throws `InvalidArgument`, `RequestTooLarge`. */
export async function oneMessage(context: CliContext, given: string): Promise<Uint8Array> {
  let text = ''
  for await (const part of textOf(context, given)) {
    text += part
    if (text.length > lengthMax) throw new NitroError('RequestTooLarge', 'the input has more than 4 MiB')
  }
  if (text.trim() === '') {
    const source = given === '-' ? 'standard input' : given
    throw new NitroError('InvalidArgument', `--json: ${source} is empty; for a call without input, leave --json out`)
  }
  return utf8(text)
}

/** Each value as soon as it is complete: one on each line, or the items of one list. */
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
