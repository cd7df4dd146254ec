/** `nitrostate member recover`: makes a new cluster from the data directories that are left when a majority is lost. */
import { type Command, Option } from 'commander'
import { isNitroError } from '../../../base/index.ts'
import type { RecoverResult, Survivor } from '../../node/index.ts'
import { homePath, shellLine } from '../../server/index.ts'
import { endpoint, integer, wordList } from '../arguments.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { printRows, type OutputFormat, type Row } from '../output.ts'
import { addSharedOptions, sharedOptions } from '../shared-options.ts'

interface RecoverFlags {
  readonly dataDir?: string
  readonly name?: string
  readonly listen?: string
  readonly save?: string
  readonly loseSecrets?: boolean
  readonly programs?: readonly string[]
  readonly callTimeoutMs?: number
  readonly acceptChangedResults?: boolean
  readonly upTo?: number
}

const examples = `
Use this only if a majority of the members is gone for good. Stop the others first. Their
directories are read to the end of their logs, and stay as they are. Writes that only the lost
members had are gone.

Examples:
  # what does each hold, and which is best?
  nitrostate member recover old/n1 old/n2

  # make the first member of a new cluster from the best one
  nitrostate member recover old/n1 old/n2 --data-dir data/n1 --name n1 --listen 127.0.0.1:7401

  # the same for replicas that use discover
  nitrostate member recover old --data-dir data

  # write a backup, to restore the four founders of a BFT cluster from it
  nitrostate member recover old/n1 old/n2 --save recovered.snap`

export function recoverCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('recover', 'standalone'), ['output'])
    .description('after the loss of a majority: make a new cluster from the directories that are left')
    .argument('<directories...>', 'data directories of stopped members, or copies of them')
    .option('--data-dir <dir>', 'directory to create for the first new member (default: only report)', homePath)
    .option('--name <name>', 'name of that member (omit it with discover)')
    .addOption(new Option('--listen <host:port>', 'address of that member (omit it with discover)').argParser(endpoint))
    .option('--save <file>', 'write the recovered state as a backup', homePath)
    .option('--lose-secrets', 'go on although no directory has the keys for the secrets of apps')
    .option('--programs <file.js,...>', 'the programs that the members ran', wordList)
    .option('--call-timeout-ms <ms>', 'skip a call that takes longer; 0 for never (default: 30000)', integer(0))
    .option('--accept-changed-results', 'go on even if a call may have another outcome than it had')
    .option('--up-to <index>', 'apply no later entry, if one of them cannot be applied', integer(1))
    .addHelpText('after', examples)
    .action(async (directories: readonly string[], flags: RecoverFlags, command: Command) => {
      const { loadPrograms, recoverCluster } = await import('../../node/index.ts')
      const result = await recoverCluster({
        ...flags,
        directories: directories.map(homePath),
        programs: await loadPrograms((flags.programs ?? []).map(homePath)),
        onReading: (directory) => void note(context, `Reading ${escapeText(directory)}`),
      }).catch((error: unknown) => {
        // The usual hints are about running nodes.
        throw isNitroError(error) ? withHint(error, 'see "nitrostate member recover --help"') : error
      })
      const { output = 'table' } = sharedOptions(context, command)
      await printRows(context, output, rowsOf(result, output), 'directory')
      for (const line of [...warningsOf(result), lossNote(result.best), ...nextSteps(context, result, flags)])
        await note(context, line)
    })
}

function rowsOf({ survivors, unusable, best }: RecoverResult, output: OutputFormat): readonly Row[] {
  const rows = survivors.map((survivor) => {
    const { directory, member, term, index, revision, keys, clusterId, consensus, commit, warnings } = survivor
    const facts = {
      directory,
      member,
      term,
      index,
      revision,
      keys,
      lastWrite: timeOf(survivor),
      best: survivor === best,
    }
    return output === 'table' ? facts : { ...facts, commit, clusterId, consensus, warnings }
  })
  if (output === 'table' || output === 'value') return rows
  return [...rows, ...unusable.map(({ directory, reason }) => ({ directory, best: false, unusable: reason }))]
}

function timeOf({ lastWriteMs }: Survivor): string | undefined {
  return lastWriteMs === 0 ? undefined : new Date(lastWriteMs).toISOString()
}

function warningsOf({ survivors, unusable, best, keys }: RecoverResult): readonly string[] {
  const lines = [
    ...survivors.flatMap(({ directory, warnings }) => warnings.map((warning) => `${directory}: ${warning}.`)),
    ...unusable.map(
      ({ directory, reason }) => `${directory} cannot be used, and may have had later writes: ${reason}.`,
    ),
  ]
  if (best.hasAuthority && keys === undefined)
    lines.push(
      'No directory has keys for the cluster secret: the secrets of apps are lost, and all must be invited anew.',
    )
  return lines.map((line) => `Warning: ${escapeText(line)}`)
}

function lossNote(best: Survivor): string {
  const time = timeOf(best)
  return (
    `The best directory is ${escapeText(best.directory)}. It ends at revision ${best.revision}${time === undefined ? '' : `, ${time}`}.\n` +
    'Writes that only the lost members had are gone, even if they were acknowledged. That includes revocations.'
  )
}

function nextSteps({ invocation }: CliContext, result: RecoverResult, flags: RecoverFlags): readonly string[] {
  const { dataDir, name, listen, save, programs = [] } = flags
  const { best, keys, restored } = result
  const command = (...words: string[]): string => `  ${invocation} ${shellLine(words)}`
  const isBft = best.consensus === 'bft'
  if (dataDir === undefined && save === undefined) {
    const missing = isBft
      ? '--save FILE, and restore its founders from the file'
      : '--data-dir, --name and --listen; for replicas with discover, only --data-dir'
    return [`Nothing was written. To make a new cluster, add ${missing}.`]
  }
  const steps = [
    'Never start an old member again: the new cluster refuses it, but a majority of them would serve old clients.',
    `Once the new cluster runs, restart its clients. If it has services, run "${invocation} service host resume".`,
  ]
  if (restored?.hadDrawKey === true)
    steps.push(`Publish the new key of draws before the next draw: "${invocation} draw --key".`)
  if (dataDir === undefined) {
    const own = ['--name', 'NAME', '--data-dir', 'DIR', '--listen', 'HOST:PORT', '--peers', 'LIST']
    const restore = command('snapshot', 'restore', save as string, ...own, '--min-revision', String(result.minRevision))
    const keysNote = keys === undefined ? '' : ` Add ${shellLine(['--keys', keys])}, or another old directory.`
    return [...steps, `Now restore each new member from the file.${keysNote}\n${restore}`]
  }
  if (name === undefined || listen === undefined)
    return [
      ...steps,
      'Now start all replicas with their usual settings: one on the new directory, the others on empty ones.',
    ]
  const start = command(
    ...['server', '--name', name, '--data-dir', dataDir, '--listen', listen],
    ...(best.requiresTls ? ['--tls', 'on'] : []),
    ...(isBft ? ['--consensus', 'bft', '--operator', 'PUBLIC_KEY'] : []),
    ...(programs.length > 0 ? ['--programs', programs.join(',')] : []),
  )
  const others = isBft
    ? 'Then start the others with --join, and sign for them with "member add --operator-key".'
    : 'Then "member add" the others.'
  return [
    ...steps,
    'Now start the member without --peers, --join and --invite, but with its other settings, such as --services and --backup-dir.',
    `${others}\n${start}`,
  ]
}
