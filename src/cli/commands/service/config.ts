/**
 * `nitrostate service config get|set|delete|versions|rollback`: manages the settings and secrets that an app reads with
 * `app.settings()` and `app.config()`.
 */
import { Argument, Command, Option } from 'commander'
import { NitroError, isNitroError, parseJsonWithBigints, refuseRounding, text } from '../../../../base/index.ts'
import type { Settings, SettingsChange } from '../../../platform/service/index.ts'
import { json, withoutSecrets } from '../../../platform/service/tools.ts'
import { withApp, type AppScope } from '../../app.ts'
import { integer } from '../../arguments.ts'
import { declareCommand, type Effect } from '../../command-effect.ts'
import { note, readText, type CliContext } from '../../context.ts'
import { hintLine, withHint } from '../../failure.ts'
import { printJson } from '../../json-output.ts'
import { largeIntegersOption } from '../../large-integers.ts'
import { Measure } from '../../measures.ts'
import { addNamespaceOptions, addServiceArgument } from '../../namespace.ts'
import { printRecord, printRows, writeText } from '../../output.ts'
import { readPassword } from '../../password.ts'
import { namespacesWith } from '../../run/namespace-search.ts'

interface SetFlags {
  readonly largeIntegers?: string
  readonly secret?: true
  readonly text?: true
  readonly json?: true
}

const examples = `
Examples:
  nitrostate service config set shop db.poolSize 20
  nitrostate service config set shop db.password --secret    # asks for it, and encrypts it
  nitrostate service config get shop                         # all settings, without secrets
  nitrostate service config versions shop
  nitrostate service config rollback shop 1`

export function configCommand(context: CliContext): Command {
  return new Command('config')
    .description('read and change the settings and secrets of a service')
    .addHelpText('after', examples)
    .addCommand(getCommand(context))
    .addCommand(setCommand(context))
    .addCommand(deleteCommand(context))
    .addCommand(versionsCommand(context))
    .addCommand(rollbackCommand(context))
}

const subcommand = (name: string, effect: Effect, description: string): Command =>
  addServiceArgument(addNamespaceOptions(declareCommand(name, effect)), '<service>', String).description(description)

function getCommand(context: CliContext): Command {
  return subcommand('get', 'reads', 'print a setting, or all; exit code 3 if there is none')
    .argument('[path]', 'such as db.url; a secret is printed only if this is its own path')
    .action((service: string, path: string | undefined, _options: unknown, command: Command) =>
      withApp(context, command, async (scope) => {
        const found = await readRedacted(scope, service, path)
        if (found === undefined) throw missing(scope, service, path)
        const value: unknown = JSON.parse(text(json.encode(found, { service, endpoint: '', side: 'output' })))
        const { output = 'value' } = scope
        if (output === 'value' && typeof value === 'string') await writeText(context, `${value}\n`)
        else await printJson(context, output === 'value' ? 'table' : output, value)
      }),
    )
}

/**
 * Returns the value at a path, with nested secrets redacted. A secret is decrypted only if the path names it exactly.
 */
async function readRedacted(
  { app, client, namespace, timeoutMs }: AppScope,
  service: string,
  path: string | undefined,
): Promise<unknown> {
  const found = await withoutSecrets(client.store, { namespace, service, path }, { timeoutMs })
  return found.isSecret ? app.settings(service).get(path, { timeoutMs }).catch(lostSecret) : found.value
}

/**
 * Explains a secret that cannot be decrypted, as after a restore without keys. The default hint for `DataCorrupt` is
 * about disks.
 */
function lostSecret(error: unknown): never {
  if (!isNitroError(error, 'DataCorrupt')) throw error
  throw withHint(error, 'this cluster lacks its key; write it anew with "nitrostate service config set --secret"')
}

function missing({ namespace }: AppScope, service: string, path: string | undefined): NitroError {
  return new NitroError(
    'NotFound',
    `${namespace}/${service} has no ${path === undefined ? 'settings' : `setting ${path}`}`,
  )
}

function setCommand(context: CliContext): Command {
  return subcommand('set', 'changes', 'write a setting; prints the new version')
    .argument('<path>', 'such as db.url')
    .argument('[value]', 'JSON, or else a text; if it is missing or "-", standard input')
    .option('--secret', 'encrypt it; it is a text unless --json is given')
    .addOption(new Option('--text', 'the value is a text, whatever it looks like').conflicts('json'))
    .option('--json', 'the value must be JSON')
    .addOption(largeIntegersOption())
    .action(async (service: string, path: string, given: string | undefined, flags: SetFlags, command: Command) => {
      const typed = given === undefined || given === '-' ? await readValue(context, flags) : given
      refuseRounding(flags.largeIntegers, context.environment)
      const value = valueOf(typed, flags)
      await change(context, command, service, (settings, { timeoutMs }) =>
        settings.set(path, value, { secret: flags.secret, timeoutMs }).catch(refusedSecret),
      )
    })
}

/**
 * Replaces the default hint, which is to get an identity. The caller is already connected, so it is the cluster that
 * lacks encryption.
 */
function refusedSecret(error: unknown): never {
  if (!isNitroError(error, 'EncryptionRequired')) throw error
  const hint =
    'secrets need encryption, as with "nitrostate dev --tls"; without --secret the value is kept in plain text'
  throw withHint(error, hint)
}

/** Reads the value from standard input, without its final newline. */
async function readValue(context: CliContext, { secret }: SetFlags): Promise<string> {
  if (context.stdin.isTerminal && secret === true) return readPassword(context)
  if (context.stdin.isTerminal) await note(context, 'Type the value, then press Ctrl-D.')
  const input = await readText(context.stdin)
  if (input === '') throw new NitroError('InvalidArgument', 'no value: give one as an argument, or on standard input')
  return input.replace(/\r?\n$/, '')
}

/** Parses the value as JSON, or else keeps it as text. A number that would lose digits, such as `1.10`, stays text. */
function valueOf(given: string, flags: SetFlags): unknown {
  if (flags.json !== true && (flags.text === true || flags.secret === true)) return given
  try {
    const rounded: unknown = JSON.parse(given)
    const losesDigits = typeof rounded === 'number' && String(rounded) !== given
    return losesDigits && flags.json !== true ? given : parseJsonWithBigints(given)
  } catch {
    if (flags.json !== true && !/^\s*[{[]/.test(given)) return given
    // The parser's message would quote a secret.
    throw new NitroError('InvalidArgument', 'the value is no JSON; if it is a text, say so with --text')
  }
}

function deleteCommand(context: CliContext): Command {
  return subcommand('delete', 'changes', 'delete a setting with all below it; prints the new version')
    .argument('<path>', 'such as db.url')
    .action((service: string, path: string, _options: unknown, command: Command) =>
      change(context, command, service, async (settings, scope) => {
        const { client, namespace, timeoutMs } = scope
        const { value, isSecret } = await withoutSecrets(client.store, { namespace, service, path }, { timeoutMs })
        if (value === undefined && !isSecret) throw missing(scope, service, path)
        return settings.delete(path, { timeoutMs })
      }),
    )
}

function versionsCommand(context: CliContext): Command {
  return subcommand('versions', 'reads', 'list the last 100 versions of the settings, newest first').action(
    (service: string, _options: unknown, command: Command) =>
      withApp(context, command, async (scope) => {
        const versions = await scope.app.settings(service).versions({ timeoutMs: scope.timeoutMs })
        if (versions.length === 0) throw missing(scope, service, undefined)
        const rows = versions.map(({ version, atMs, paths }) => ({
          version,
          at: Measure.moment(atMs, context.clock.wallMs()),
          paths,
        }))
        await printRows(context, scope.output ?? 'table', rows, 'version')
      }),
  )
}

function rollbackCommand(context: CliContext): Command {
  return subcommand('rollback', 'changes', 'write the settings as they were at a version; prints the new version')
    .addArgument(new Argument('<version>', 'one of those that "versions" lists').argParser(integer(1)))
    .action((service: string, version: number, _options: unknown, command: Command) =>
      change(context, command, service, (settings, { timeoutMs }) => settings.rollback(version, { timeoutMs })),
    )
}

async function change(
  context: CliContext,
  command: Command,
  service: string,
  make: (settings: Settings, scope: AppScope) => Promise<SettingsChange>,
): Promise<void> {
  await withApp(context, command, async (scope) => {
    const { version } = await make(scope.app.settings(service), scope)
    await printRecord(context, scope.output ?? 'table', { version }, 'version')
    await noteOtherNamespace(context, scope, service)
  })
}

/** Settings may be written before their service runs. But if it runs only in another namespace, that one was probably meant. */
async function noteOtherNamespace(context: CliContext, scope: AppScope, name: string): Promise<void> {
  const { namespace } = scope
  const found = await namespacesWith(scope, name)
  if (found.length === 0 || found.includes(namespace)) return
  const hint = `this has changed ${namespace}/${name}, which is not run; for ${found[0]}/${name} add --namespace ${found[0]}`
  await context.stderr.write(hintLine(hint, context.invocation))
}
