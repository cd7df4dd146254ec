/** `nitrostate config cluster get|set|unset`: shows and changes the settings that a cluster keeps in its log. */
import { Command } from 'commander'
import { settingNames } from '../../../execution/codec.ts'
import type { ClusterSettings, Usage } from '../../api/index.ts'
import { notations, readSettingName, readSettingValue, typedName, unlimited } from '../cluster-settings.ts'
import type { SettingName } from '../cluster-settings.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { Measure, percent } from '../measures.ts'
import { printRecord, printRows, type OutputFormat, type Row } from '../output.ts'
import { shortageNote } from '../resource-status.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const examples = `
Settings:
  quota-bytes        size of the state without its history
  quota-keys         number of keys, documents, streams and leases together
  history-revisions  how many past revisions are kept
  history-ms         how long they are kept
  history-bytes      how many bytes of replaced and deleted records are kept
  value-bytes        size of the largest value
  module-fuel        how much work one call of a deployed program may do
  document-bytes     size of the largest document

A lower quota deletes nothing. A lower bound of the history compacts it for good.
For the settings of a service, see "nitrostate service config --help".

Examples:
  nitrostate config cluster                       # all settings, and how much is in use
  nitrostate config cluster set quota-bytes 2G
  nitrostate config cluster set history-ms 12h
  nitrostate config cluster unset quota-bytes     # back to the default`

export function clusterConfigCommand(context: CliContext): Command {
  const cluster = new Command('cluster')
    .description('show and change the quotas, the bounds of the history and other limits')
    .addCommand(getCommand(context))
    .addCommand(setCommand(context))
    .addCommand(unsetCommand(context))
  return new Command('config')
    .description('show and change the settings of the cluster')
    .addHelpText('afterAll', examples)
    .addCommand(cluster)
}

function getCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('get', 'reads'))
    .description('print the settings, and how much is in use (the default)')
    .argument('[name]', 'only this setting, such as quota-bytes')
    .action((typed: string | undefined, _options: unknown, command: Command) => {
      const names = typed === undefined ? settingNames : [readSettingName(typed)]
      return withClient(context, command, async ({ admin }, { output = 'table', timeoutMs }) => {
        const [settings, usage] = await Promise.all([admin.settings({ timeoutMs }), admin.usage({ timeoutMs })])
        await printSettings(context, output, names, { settings, usage })
      })
    })
}

function setCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('set', 'changes'))
    .description('change a setting on all members')
    .argument('<name>', 'such as quota-bytes')
    .argument('<value>', `a number, a size such as 2G, or a time such as 12h; 0 or "${unlimited}" for no limit`)
    .action((typed: string, value: string, _options: unknown, command: Command) => {
      const name = readSettingName(typed)
      return change(context, command, name, readSettingValue(name, value))
    })
}

function unsetCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('unset', 'changes'))
    .description('restore the default of a setting')
    .argument('<name>', 'such as quota-bytes')
    .action((typed: string, _options: unknown, command: Command) =>
      change(context, command, readSettingName(typed), null),
    )
}

function change(context: CliContext, command: Command, name: SettingName, value: number | null): Promise<void> {
  return withClient(context, command, async ({ admin }, { output = 'table', timeoutMs }) => {
    // The usage is read first, so that no failure is reported after the change has been made.
    const usage = await admin.usage({ timeoutMs })
    const settings = await admin.configure({ [name]: value }, { timeoutMs })
    await printSettings(context, output, [name], { settings, usage })
  })
}

interface Answers {
  readonly settings: ClusterSettings
  readonly usage: Usage
}

const usageFields: Partial<Record<SettingName, 'bytes' | 'keys' | 'historyBytes'>> = {
  quotaBytes: 'bytes',
  quotaKeys: 'keys',
  historyBytes: 'historyBytes',
}

async function printSettings(
  context: CliContext,
  output: OutputFormat,
  names: readonly SettingName[],
  { settings, usage }: Answers,
): Promise<void> {
  const entries = names.map((name) => {
    const field = usageFields[name]
    return { name, value: settings[name], used: field === undefined ? undefined : usage[field] }
  })
  if (output === 'table' || output === 'value') {
    const rows = output === 'table' ? entries.map(({ name, value, used }) => tableRow(name, value, used)) : entries
    await printRows(context, output, rows, 'value')
    if (output === 'table' && names.length > 1) await printKinds(context, usage)
  } else {
    const values = Object.fromEntries(names.map((name) => [name, settings[name]]))
    await printRecord(context, output, { ...values, usage }, 'usage')
  }
  for (const { name, value, used = 0 } of entries) {
    if (name.startsWith('quota') && value > 0 && used >= value)
      await note(context, `The state has reached ${typedName(name)}. Nothing is deleted, but new data is refused.`)
  }
  for (const shortage of usage.shortages) await note(context, shortageNote(shortage))
}

async function printKinds(context: CliContext, { kinds }: Usage): Promise<void> {
  const rows = Object.entries(kinds).map(([kind, { count, bytes }]) => ({
    kind,
    count,
    sizeBytes: Measure.size(bytes),
  }))
  await context.stdout.write('\n')
  await printRows(context, 'table', rows, 'kind')
}

function tableRow(name: SettingName, value: number, used: number | undefined): Row {
  const { show } = notations[name]
  const row = { setting: typedName(name), value: value === 0 ? unlimited : show(value) }
  if (used === undefined) return row
  return { ...row, inUse: value === 0 ? show(used) : `${show(used)} (${percent(used, value)})` }
}
