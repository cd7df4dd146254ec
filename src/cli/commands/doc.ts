/**
 * `nitrostate doc list|get|watch|delete|forget`: inspects and deletes the collaborative documents that applications
 * edit with `store.doc` or with Yjs.
 */
import { Command, Option } from 'commander'
import { NitroError, isBytes, isNitroError } from '../../../base/index.ts'
import { documentKinds } from '../../../execution/index.ts'
import type { Consistency } from '../../api/index.ts'
import type { Client } from '../../client/index.ts'
import { observeDocuments } from '../../documents/observe.ts'
import { integer } from '../arguments.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { documentEventJson, documentEventLines } from '../doc/events.ts'
import { readValues } from '../doc/read.ts'
import { isMap, jsonValue, outline, withShortImages } from '../doc/values.ts'
import { printListing } from '../listing.ts'
import { Measure } from '../measures.ts'
import { printRecord, valueFor, writeText } from '../output.ts'
import { consistencyOption, addSharedOptions, withClient, type SharedOptions } from '../shared-options.ts'

const examples = `
A document is a value that many people change at once, offline too. It has nothing to do with a key
of the same name. Programs change documents; these commands show and delete them.

Examples:
  nitrostate doc list notes/               # documents whose keys begin with notes/
  nitrostate doc get notes/7               # all values of a document
  nitrostate doc get notes/7 body          # one of them; a text exactly as it is
  nitrostate doc watch --prefix notes/     # who changes what, as it happens`

export function docCommand(context: CliContext): Command {
  return new Command('doc')
    .description('show, watch and delete documents that many people change at once')
    .addHelpText('after', examples)
    .addCommand(listCommand(context))
    .addCommand(getCommand(context))
    .addCommand(watchCommand(context))
    .addCommand(deleteCommand(context))
    .addCommand(forgetCommand(context))
}

function listCommand(context: CliContext): Command {
  interface Options {
    readonly limit?: number
    readonly consistency: Consistency
  }
  return addSharedOptions(declareCommand('list', 'reads'))
    .description('list documents, with their sizes')
    .argument('[prefix]', 'list only documents whose keys begin with this prefix')
    .addOption(new Option('--limit <count>', 'list at most this many documents').argParser(integer(1)))
    .addOption(consistencyOption())
    .action((prefix: string | undefined, { limit, consistency }: Options, command: Command) =>
      withDocuments(context, command, async ({ store }, { output = 'table', timeoutMs }) => {
        await printListing(context, output, { main: 'key', limit, what: 'documents' }, async function* (most) {
          const listed = store.docs({
            prefix: prefix ?? '',
            consistency,
            timeoutMs,
            limit: most < Infinity ? most + 1 : undefined,
          })
          for await (const { key, sizeBytes, createRevision, modRevision, lease } of listed) {
            yield { key, sizeBytes: Measure.size(sizeBytes), createRevision, modRevision, lease }
          }
        })
      }),
    )
}

function getCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('get', 'reads'))
    .description('print the values of a document; exit code 3 if there is no such document')
    .argument('<key>', 'key of the document')
    .argument('[name]', 'name of one value; a text is printed as it is')
    .action((key: string, name: string | undefined, _options: unknown, command: Command) =>
      withDocuments(context, command, async ({ store }, { output = 'value', timeoutMs }) => {
        const { createRevision, revision, all, isYjs } = await readValues(store, key, { timeoutMs })
        if (createRevision === 0) throw missing(key)
        const exists = name === undefined || (isMap(all) && Object.hasOwn(all, name))
        if (!exists) throw new NitroError('NotFound', `"${escapeText(key)}" has no value "${escapeText(name)}"`)
        const value = name === undefined || !isMap(all) ? all : (all[name] ?? null)
        if (output === 'json' || output === 'jsonl') {
          const row = { key, createRevision, revision, value: jsonValue(value) }
          return writeText(context, `${JSON.stringify(row, undefined, output === 'json' ? 2 : undefined)}\n`)
        }
        if (output === 'table') await printRecord(context, 'table', { key, createRevision, revision }, 'key')
        if (name !== undefined && typeof value === 'string') return writeLine(context, value)
        if (name !== undefined && isBytes(value)) return context.stdout.write(valueFor(context, value))
        const isEmpty = isMap(value) && Object.keys(value).length === 0
        if (isEmpty) return note(context, 'The document is empty.')
        const shown = withShortImages(value, isYjs)
        await writeText(context, outline(shown.value))
        if (shown.isShortened) await note(context, 'Large values are shortened; "-o json" prints them whole.')
      }),
    )
}

/** Writes exactly the text; on a terminal with a newline at the end, so that the prompt is on a line of its own. */
async function writeLine(context: CliContext, text: string): Promise<void> {
  await writeText(context, text)
  if (context.stdout.isTerminal && !text.endsWith('\n')) await context.stdout.write('\n')
}

const watchHelp = `
A writer is one open handle of the document in one process, named by a random number.

Examples:
  nitrostate doc watch notes/7
  nitrostate doc watch --prefix notes/ -o jsonl`

function watchCommand(context: CliContext): Command {
  interface Options {
    readonly prefix?: string
    readonly limit?: number
  }
  return addSharedOptions(declareCommand('watch', 'reads'))
    .description('print who changes what in documents as it happens, until Ctrl-C')
    .argument('[key]', 'key of the document; it need not exist yet')
    .option('--prefix <prefix>', 'watch all documents whose keys begin with this prefix')
    .addOption(new Option('--limit <count>', 'stop after this many changes').argParser(integer(1)))
    .addHelpText('after', watchHelp)
    .action(async (key: string | undefined, { prefix, limit = Infinity }: Options, command: Command) => {
      if (key !== undefined && prefix !== undefined) {
        throw new NitroError('InvalidArgument', 'give only one of these: a key; --prefix')
      }
      if (key === '')
        throw new NitroError('InvalidArgument', 'the key is empty; without a key, all documents are watched')
      await withDocuments(context, command, async ({ store, engine }, { output = 'table', timeoutMs }) => {
        const interrupt = new AbortController()
        const stop = context.onInterrupt(() => interrupt.abort())
        const opened = (after: number): Promise<void> =>
          note(context, `Watching for changes after revision ${after}. Press Ctrl-C to stop.`)
        try {
          const options = { key, prefix, opened, timeoutMs, signal: interrupt.signal }
          let left = limit
          for await (const change of observeDocuments({ store, engine }, options)) {
            if (output === 'table') await writeText(context, documentEventLines(change))
            else if (output === 'value') await writeText(context, `${escapeText(change.key)}\n`)
            else
              await writeText(
                context,
                `${JSON.stringify(documentEventJson(change), undefined, output === 'json' ? 2 : undefined)}\n`,
              )
            if (--left <= 0) return
          }
        } catch (error) {
          if (!interrupt.signal.aborted) throw error
        } finally {
          stop()
        }
      })
    })
}

function deleteCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('delete', 'changes'))
    .description('delete a document for everybody; exit code 3 if there is no such document')
    .argument('<key>', 'key of the document')
    .action((key: string, _options: unknown, command: Command) =>
      withDocuments(context, command, async ({ store }, { output = 'table', timeoutMs }) => {
        const { deleted, revision } = await store.deleteDoc(key, { timeoutMs })
        if (!deleted) throw missing(key)
        await printRecord(context, output, { deleted: key, revision }, 'deleted')
      }),
    )
}

function forgetCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('forget', 'changes'))
    .description('forget deleted text and old history of a document now; its values stay')
    .argument('<key>', 'key of the document')
    .action((key: string, _options: unknown, command: Command) =>
      withDocuments(context, command, async ({ store }, { output = 'table', timeoutMs }) => {
        const { revision } = await store.forgetDoc(key, { timeoutMs }).catch((error: unknown) => {
          if (isNitroError(error, 'UnsupportedFormat'))
            throw new NitroError(
              error.code,
              'this is a document of Yjs, whose gateway drops deleted text with each fold',
              { details: { kind: documentKinds.yjs } },
            )
          throw isNitroError(error, 'DocumentGone') ? missing(key) : error
        })
        await printRecord(context, output, { forgotten: key, revision }, 'forgotten')
      }),
    )
}

/**
 * Connects, and fails at once if the cluster has not activated documents yet. A command for an inactive program would
 * wait until its deadline, so a small query is sent first.
 */
function withDocuments(
  context: CliContext,
  command: Command,
  run: (client: Client, shared: SharedOptions) => Promise<void>,
): Promise<void> {
  return withClient(context, command, async (client, shared) => {
    const first = client.store.docs({ limit: 1, consistency: 'committed', timeoutMs: shared.timeoutMs })
    try {
      for await (const _ of first) break
    } catch (error) {
      // A user who may not list all documents may still be allowed to read this one.
      if (!isNitroError(error, 'PermissionDenied')) throw error
    }
    await run(client, shared)
  })
}

function missing(key: string): NitroError {
  return new NitroError('NotFound', `there is no document "${escapeText(key)}"`)
}
