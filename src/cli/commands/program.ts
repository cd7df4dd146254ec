/**
 * `nitrostate program deploy|call|list|rollback|remove|skip`: manages the WebAssembly programs of the replicated state
 * machine. `call` and `list` also cover programs that the servers load as code.
 */
import { Command } from 'commander'
import { NitroError, escapeText, isBytes, isNitroError } from '../../../base/index.ts'
import { callsBuiltin } from '../../../execution/index.ts'
import type { Admin, DeployedProgram } from '../../api/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { jsonValue } from '../doc/values.ts'
import { printJson } from '../json-output.ts'
import { printList } from '../listing.ts'
import { Measure } from '../measures.ts'
import { printDone, printRecord, valueFor, type OutputFormat, type Row } from '../output.ts'
import { callFailure, changeFailure } from '../programs/hints.ts'
import { argumentsOf } from '../programs/call-arguments.ts'
import { nameOfFile, readModule } from '../programs/module-file.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { receiptOption } from '../signing.ts'
import { skipCommand } from './program-skip.ts'

const examples = `
A program is state code of your own that runs on every member. A deployed one is a module of
WebAssembly. It needs no restart, and reaches only the keys that begin with its name and a slash.

Examples:
  nitrostate program deploy counter.wasm               # prints its version and methods
  nitrostate program call counter add key=visits by=1  # prints the result
  nitrostate program rollback counter                  # go back to the version before`

const aboutArguments = `
In NAME=VALUE, 7, -7 and 1.5 are numbers, and true and false are themselves. All else is text,
also 007, 1e3 and the empty value.

Examples:
  nitrostate program call counter add key=visits by=1
  nitrostate program call counter count --json '{"key":"7"}' --query`

export function programCommand(context: CliContext): Command {
  return new Command('program')
    .description('deploy and call programs, which change keys by rules of your own')
    .addHelpText('after', examples)
    .addCommand(deployCommand(context))
    .addCommand(callCommand(context))
    .addCommand(listCommand(context))
    .addCommand(rollbackCommand(context))
    .addCommand(removeCommand(context))
    .addCommand(skipCommand(context))
}

/**
 * Creates a command that may wait until a new version is active. Without `--timeout` it uses the longer default
 * deadline of `admin`.
 */
function activationCommand(name: string): Command {
  const command = addSharedOptions(declareCommand(name, 'changes'))
  for (const option of command.options)
    if (option.long === '--timeout') option.description = 'time limit, such as 30s or 2m (default: 1m)'
  return command
}

/** Makes a change, and explains its failure. */
function changeProgram(
  context: CliContext,
  command: Command,
  name: string,
  change: (admin: Admin, output: OutputFormat, options: { readonly timeoutMs: number | undefined }) => Promise<void>,
): Promise<void> {
  const timeoutMs = command.optsWithGlobals<{ readonly timeout?: number }>().timeout
  return withClient(context, command, ({ admin }, { output = 'table' }) =>
    change(admin, output, { timeoutMs }).catch(async (error: unknown) => {
      throw await changeFailure(context, name, error)
    }),
  )
}

function rowOf({ name, version, bytes, methods, origin }: DeployedProgram): Row {
  return { name, version, sizeBytes: Measure.size(bytes), methods, origin }
}

/** Prints `line` in the table format, and `row` in all other formats. */
function printOutcome(context: CliContext, output: OutputFormat, line: string, row: Row): Promise<void> {
  if (output === 'table') return context.stdout.write(`${line}\n`)
  return printRecord(context, output, row, 'version' in row ? 'version' : 'name')
}

async function printWarnings(context: CliContext, warnings: readonly string[] = []): Promise<void> {
  for (const warning of warnings) await note(context, `warning: ${escapeText(warning)}`)
}

/** The timeout for fetching the program's current methods. It is short because a deployment does not depend on them. */
const lookupTimeoutMs = 1_000

const methodList = (methods: readonly string[]): string => methods.join(', ') || 'no methods'

function deployCommand(context: CliContext): Command {
  return activationCommand('deploy')
    .description('make a module the next version of a program; waits until it is active')
    .argument('<file>', 'module of WebAssembly, a .wasm file')
    .option('--name <name>', 'name of the program (default: that of the file, without .wasm)')
    .option('--check', 'only let a node check the module; nothing is changed')
    .action(async (file: string, options: { readonly name?: string; readonly check?: true }, command: Command) => {
      const module = await readModule(file)
      const name = options.name ?? nameOfFile(file)
      await changeProgram(context, command, name, async (admin, output, deadline) => {
        if (options.check === true) {
          const { bytes, methods, warnings } = await admin.checkProgram(name, module, deadline)
          await printWarnings(context, warnings)
          const row = { name, sizeBytes: Measure.size(bytes), methods }
          return printOutcome(context, output, `${name}: ${methodList(methods)}; checked, not deployed`, row)
        }
        const before = (await admin.listPrograms({ timeoutMs: lookupTimeoutMs }).catch(() => [])).find(
          (one) => one.name === name,
        )
        const deployed = await admin.deployProgram(name, module, deadline)
        const { methods, version, warnings } = deployed
        await printWarnings(context, warnings)
        const replaces = version > 1 ? `; replaces ${version - 1}` : ''
        const gone = before?.version === version - 1 ? before.methods.filter((one) => !methods.includes(one)) : []
        const drops = gone.length === 0 ? '' : `; drops ${methodList(gone)}`
        await printOutcome(
          context,
          output,
          `${name} ${version}: ${methodList(methods)}${replaces}${drops}`,
          rowOf(deployed),
        )
      })
    })
}

function callCommand(context: CliContext): Command {
  type Options = { readonly json?: string; readonly query?: true }
  return addSharedOptions(declareCommand('call', 'changes'))
    .description('call a method of a program, deployed or in code; prints its result')
    .argument('<name>', 'name of the program')
    .argument('<method>', 'name of the method')
    .argument('[arguments...]', 'its arguments, each as NAME=VALUE')
    .option('--json <json>', 'all arguments as JSON; or a file with it, or - for standard input')
    .option('--query', 'only read, without the log')
    .addHelpText('after', aboutArguments)
    .addOption(receiptOption())
    .action(
      async (name: string, method: string, words: readonly string[], { json, query }: Options, command: Command) => {
        if (callsBuiltin(name))
          throw new NitroError('InvalidArgument', `${name} is built in, and has commands of its own`)
        const args = await argumentsOf(context, words, json)
        await withClient(context, command, async ({ admin, programs }, { output = 'table', timeoutMs }) => {
          const isQuery = query === true
          const result = await programs[isQuery ? 'query' : 'call'](name, method, args, { timeoutMs }).catch(
            async (error: unknown) => {
              throw await callFailure(context, admin, { name, method, isQuery }, error)
            },
          )
          if (output === 'value' && isBytes(result)) await context.stdout.write(valueFor(context, result))
          else await printJson(context, output, jsonValue(result))
        })
      },
    )
}

/** A program that can be called. */
type ActiveProgram = DeployedProgram | { readonly name: string; readonly version: number; readonly methods?: undefined }

/** Returns the active programs, sorted by name. */
export async function activePrograms(admin: Admin, timeoutMs: number): Promise<readonly ActiveProgram[]> {
  const deployed = await admin.listPrograms({ timeoutMs }).catch((error: unknown) => {
    // A cluster without WebAssembly has none.
    if (isNitroError(error, 'UnknownProgram')) return []
    throw error
  })
  const inCode = (await admin.status({ timeoutMs })).active.flatMap((text) => {
    const name = text.slice(0, text.lastIndexOf(' '))
    return name === 'flag' ? [] : [{ name, version: Number(text.slice(name.length)) }]
  })
  return [...inCode, ...deployed].toSorted((a, b) => Number(a.name > b.name) - Number(a.name < b.name))
}

function listCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('list', 'reads'))
    .description('list the active programs, with their versions and methods')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ admin }, { output = 'table', timeoutMs }) => {
        const rows = (await activePrograms(admin, timeoutMs)).map((one): Row => {
          const row = one.methods === undefined ? { ...one, inCode: true } : { ...rowOf(one), inCode: false }
          if (output !== 'table') return row
          const sizeBytes = one.methods && Measure.size(one.bytes)
          return { name: one.name, version: one.version, sizeBytes, methods: one.methods ?? '(in code)' }
        })
        const hint = '"nitrostate program deploy FILE" adds one'
        await printList(context, output, rows, { main: 'name', what: 'programs', hint })
      }),
    )
}

function rollbackCommand(context: CliContext): Command {
  return activationCommand('rollback')
    .description('go back to the previous module, as a new version; keys stay as they are')
    .argument('<name>', 'name of a deployed program')
    .action((name: string, _options: unknown, command: Command) =>
      changeProgram(context, command, name, async (admin, output, deadline) => {
        const next = await admin.rollbackProgram(name, deadline)
        await printOutcome(context, output, `${name} ${next.version}: the module of ${next.origin}`, rowOf(next))
      }),
    )
}

function removeCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('remove', 'changes'))
    .description('remove a deployed program with its modules; its keys stay')
    .argument('<name>', 'name of a deployed program')
    .action((name: string, _options: unknown, command: Command) =>
      changeProgram(context, command, name, async (admin, output, deadline) => {
        await admin.removeProgram(name, deadline)
        await printDone(context, output, { removed: name }, `Removed ${name}; its keys stay.`)
      }),
    )
}
