/** `nitrostate import [FILE]`: writes keys and values to the cluster from the JSON lines that `export` produces. */
import { createReadStream, statSync } from 'node:fs'
import { type Command, Option } from 'commander'
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import type { Store } from '../../api/index.ts'
import { integer } from '../arguments.ts'
import { decodeChunks } from '../../text/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { parseDump, recordLocation } from '../dump.ts'
import { jsonTexts, type JsonText } from '../json-records.ts'
import { showProgress } from '../progress.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const examples = `
The input is what "nitrostate export" writes. Objects may also span several lines, or be elements of
an array. Existing keys are overwritten. If an object fails, those before it may have been written;
correct it and import the whole input again.

Examples:
  nitrostate import all.jsonl
  nitrostate export --endpoints old:7401 | nitrostate import --endpoints new:7401`

export function importCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('import', 'changes'))
    .description('write keys and values to the cluster, from JSON lines')
    .argument('[file]', 'file to read; if it is missing or "-", standard input')
    .addOption(
      new Option('--concurrency <count>', 'number of writes in progress at the same time')
        .argParser(integer(1, 1024))
        .default(128),
    )
    .addHelpText('after', examples)
    .action(async (file: string | undefined, { concurrency }: { readonly concurrency: number }, command: Command) => {
      const fromInput = file === undefined || file === '-'
      if (!fromInput) requireFile(file)
      await withClient(context, command, async ({ store }, { timeoutMs }) => {
        const isInteractive = fromInput && context.stdin.isTerminal
        if (isInteractive) await note(context, 'Type the records, then press Ctrl-D.')
        const bytes = fromInput ? context.stdin.chunks() : fileChunks(file)
        const records = jsonTexts(decodeChunks(bytes, fromInput ? 'standard input' : file))
        let done = 0
        // No progress line while somebody types the input, because it would hide the typed text.
        const progress = isInteractive ? undefined : showProgress(context, 'importing', () => done)
        try {
          await importRecords(records, { store, concurrency, timeoutMs, written: () => done++ })
        } finally {
          await progress?.stop()
          await note(context, `imported ${done} ${done === 1 ? 'record' : 'records'}`)
        }
      })
    })
}

/** Rejects a missing path or a directory before connecting. Throws `InvalidArgument`. */
function requireFile(path: string): void {
  const stats = statSync(path, { throwIfNoEntry: false })
  if (stats === undefined) throw new NitroError('InvalidArgument', `${path} does not exist`)
  if (stats.isDirectory()) throw new NitroError('InvalidArgument', `${path} is a directory, not a file`)
}

/**
 * Writes every record, at most `concurrency` at a time. Two records with the same key keep their order, because commands of one
 * connection keep theirs. Stops at the first failure, and throws it when all outstanding writes have ended.
 */
async function importRecords(
  records: AsyncIterable<JsonText>,
  options: {
    readonly store: Store
    readonly concurrency: number
    readonly timeoutMs: number
    readonly written: () => void
  },
): Promise<void> {
  const { store, concurrency, timeoutMs, written } = options
  const outstanding = new Set<Promise<void>>()
  const failures: unknown[] = []
  try {
    for await (const { text, line } of records) {
      const { key, value } = parseDump(text, line)
      const write: Promise<void> = store
        .put(key, value, { timeoutMs })
        .then(written, (error: unknown) => void failures.push(withLocation(error, recordLocation(line, key))))
        .finally(() => outstanding.delete(write))
      outstanding.add(write)
      if (outstanding.size >= concurrency) await Promise.race(outstanding)
      if (failures.length > 0) break
    }
  } catch (error) {
    failures.push(error)
  }
  await Promise.all(outstanding)
  if (failures.length > 0) throw failures[0]
}

/** Returns the error with the location of the failed record prefixed to its message. */
function withLocation(error: unknown, where: string): unknown {
  if (!isNitroError(error)) return error
  const { code, message, executed, retryable, details } = error
  return new NitroError(code, `${where}: ${message}`, { executed, retryable, details, cause: error })
}

async function* fileChunks(path: string): AsyncIterable<Uint8Array> {
  try {
    for await (const chunk of createReadStream(path)) yield chunk as Uint8Array
  } catch (error) {
    throw new NitroError('InvalidArgument', `cannot read ${path}: ${messageOf(error)}`, { cause: error })
  }
}
