/** Reads a password for the CLI: from a terminal without echo, or from the first line of standard input in scripts. */
import { NitroError } from '../../base/index.ts'
import { decodeChunks, secretIn } from '../text/index.ts'
import type { CliContext, InputStream } from './context.ts'
import { ExitWith } from './exit-codes.ts'

/** The exit code that shells use for a command that Ctrl-C ended: 128 plus the number of SIGINT. */
const interrupted = 130

/** Reads a password. Throws `InvalidArgument` for an empty password, and `ExitWith` after Ctrl-C. */
export async function readPassword(context: CliContext): Promise<string> {
  const { isTerminal } = context.stdin
  const line = isTerminal ? await promptPassword(context) : await firstLine(context.stdin)
  if (isTerminal && line !== '') return line
  if (line.trim() !== '') return secretIn(line, 'password', 'standard input')
  throw new NitroError('InvalidArgument', 'no password: type one, or make it the first line of standard input')
}

/** Reads up to the end of the first line, not of the input, because the writer may keep the pipe open. */
async function firstLine(input: InputStream): Promise<string> {
  let text = ''
  for await (const part of decodeChunks(input.chunks(), 'standard input')) {
    text += part
    if (part.includes('\n')) break
  }
  return text.split(/\r?\n/, 1)[0] ?? ''
}

/** Asks a question on the terminal. The default is no. */
export async function saysYes({ stdin, stderr }: CliContext, question: string): Promise<boolean> {
  await stderr.write(`${question} [y/N] `)
  return /^y(es)?$/i.test((await firstLine(stdin)).trim())
}

async function promptPassword({ stdin, stderr }: CliContext): Promise<string> {
  // Turn echo off before showing the prompt, because some programs answer at once.
  const keys = stdin.keys()
  await stderr.write('Password: ')
  try {
    return await readRawLine(keys)
  } finally {
    await stderr.write('\n')
  }
}

/** Reads a line in raw mode. Handles the editing keys that the terminal would otherwise handle itself. */
async function readRawLine(keys: AsyncIterable<Uint8Array>): Promise<string> {
  let line: string[] = []
  for await (const typed of decodeChunks(keys, 'the typed password')) {
    for (const key of typed) {
      if (key === '\r' || key === '\n' || key === '\u0004') return line.join('')
      if (key === '\u0003') throw new ExitWith(interrupted)
      if (key === '\u007f' || key === '\b') line.pop()
      else if (key === '\u0015') line = []
      else line.push(key)
    }
  }
  return line.join('')
}
