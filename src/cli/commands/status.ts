/**
 * `nitrostate status`: shows the role, leader, log positions and revision of each node, with notes on upgrades and
 * faults.
 */
import { type Command, Option } from 'commander'
import { lastBaselineFlag, wasmFlag } from '../../../execution/index.ts'
import { bftRole, clipped } from '../../api/codec.ts'
import type { NodeStatus } from '../../api/index.ts'
import { asTyped, shellLine } from '../../server/index.ts'
import { backupNotes } from '../backup-status.ts'
import { evidenceNotes, operatorNotes, quorumNote } from '../bft-notes.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { followNewVoters } from '../endpoint-update.ts'
import { exitCodes, ExitWith } from '../exit-codes.ts'
import { shortTime } from '../measures.ts'
import { printRows, type Row } from '../output.ts'
import { shareNotes } from '../draw-status.ts'
import { readLeaseNotes } from '../read-lease-status.ts'
import { resourceNotes, resourceRow } from '../resource-status.ts'
import { sharedOptions, addSharedOptions } from '../shared-options.ts'
import { hintIfUnreachable, type Probe } from './node-probe.ts'
import { survey, type Survey } from './status-survey.ts'

const examples = `
KEYS and REVISION include the product's own keys, which "range" hides.
With BFT, QUORUM and VIEW take the place of LEADER and TERM.
On a terminal, the table of --resources follows the first one.
The exit code is 5 if no node answers.

Examples:
  nitrostate status
  nitrostate status --cluster    # all members, also those that --endpoints does not name
  nitrostate status --check      # for scripts: is the whole cluster ready?
  nitrostate status --resources  # size against the quota, disk, memory, pending write and lag
  nitrostate status --methods    # calls, failures and time of the programs' methods
  nitrostate status -o json      # more than the table shows`

/** A column is as wide as its longest cell, which a Byzantine member could choose. */
const bftCellMax = 200
/** A member may lack it for good. */
const webAssemblyFlag = `flag ${wasmFlag}`

interface Options {
  readonly cluster?: true
  readonly check?: true
  readonly resources?: true
  readonly methods?: true
}

export function statusCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('status', 'reads'))
    .description('show role, leader, log positions and revision of each node')
    .option('--cluster', 'ask all members of the cluster, not only those of --endpoints')
    .option('--check', 'exit code 5 unless every node answers and is ready')
    .option('--resources', 'show the size of the state, free disk, memory, a pending write and lag instead')
    .addOption(
      new Option('--methods', 'show the calls, failures and time of each method instead').conflicts('resources'),
    )
    .addHelpText('after', examples)
    .action(async ({ cluster, check, resources, methods }: Options, command: Command) => {
      const shared = sharedOptions(context, command)
      const found = await survey(context, command, cluster === true ? 'present' : 'endpoints')
      const { probes, members } = found
      const output = shared.output ?? 'table'
      const anyAnswered = probes.some(answered)
      if (output !== 'table') await printRows(context, output, probes.map(fullRow), 'role')
      else if (anyAnswered && methods === true) await printMethods(context, probes)
      else if (anyAnswered) await printTables(context, found, resources === true)
      for (const { endpoint, error } of probes) {
        if (error !== '') await note(context, `${endpoint}: ${error}`)
      }
      for (const line of notesOf(found, output === 'table', targetOf(command)))
        await note(context, asTyped(line, context.invocation))
      const others = members.filter(({ address }) => !probes.some(({ endpoint }) => endpoint === address))
      const step = output === 'table' ? upgradeStep(probes, others.length === 0) : undefined
      if (step !== undefined) await note(context, escapeText(step))
      await hintIfUnreachable(context, shared, probes)
      if (others.length > 0 && members.length > others.length)
        await note(context, `Not asked: ${escapeText(namesOf(others))}; --cluster asks all members.`)
      const identity = shared.login?.identity
      if (identity !== undefined && shared.endpoints === identity.content.endpoints)
        await followNewVoters(context, command, identity, members)
      const isHealthy = check === true ? probes.every(({ answer }) => answer?.ready) : anyAnswered
      if (!isHealthy) throw new ExitWith(exitCodes.unavailable)
    })
}

/** Scripts count on one line for each node, so only a terminal gets both tables. */
async function printTables(context: CliContext, found: Survey, onlyResources: boolean): Promise<void> {
  const { probes, members } = found
  if (!onlyResources) {
    await printRows(context, 'table', tableRows(found), 'role')
    if (!context.stdout.isTerminal || probes.every(({ answer }) => answer?.space === undefined)) return
    await context.stdout.write('\n')
  }
  const rows = probes.map(({ endpoint, answer }) => ({
    name: answer?.name ?? members.find(({ address }) => address === endpoint)?.name ?? endpoint,
    ...resourceRow(answer),
  }))
  await printRows(context, 'table', rows, 'name')
}

async function printMethods(context: CliContext, probes: readonly Probe<NodeStatus>[]): Promise<void> {
  const rows = probes.flatMap(({ answer }) =>
    (answer?.methods ?? []).map(({ timeMs, longestMs, ...counts }) => ({
      name: answer?.name,
      ...counts,
      mean: `${(timeMs / counts.calls).toFixed(3)}ms`,
      longest: `${longestMs.toFixed(3)}ms`,
    })),
  )
  if (rows.length === 0) await note(context, 'No method has run since these nodes started.')
  else await printRows(context, 'table', rows, 'method')
}

function answered(probe: Probe<NodeStatus>): boolean {
  return probe.answer !== undefined
}

function namesOf(nodes: readonly { readonly name: string }[]): string {
  return nodes.map(({ name }) => name).join(', ')
}

/**
 * Returns the next step of a rolling upgrade while flags (feature gates) are held back. Activating them rules out a
 * downgrade, so that is advised only once all members are upgraded.
 */
function upgradeStep(probes: readonly Probe<NodeStatus>[], areAllAsked: boolean): string | undefined {
  const answers = probes.flatMap(({ answer }) => answer ?? [])
  const holding = answers.filter(({ heldBack = [] }) => heldBack.some((name) => name !== webAssemblyFlag))
  if (holding.length === 0 || holding.some(lacksBaseline)) return undefined
  const versions = new Set(answers.map(({ version }) => version))
  // Stopping a member while another one is away can cost the quorum.
  const mayFinish = areAllAsked && versions.size === 1 && probes.every(({ answer }) => answer?.ready)
  const when = mayFinish ? 'To finish the upgrade' : 'Once all members are ready and upgraded'
  return `${when}, restart the members one by one without --flags-up-to.`
}

/** The members that wait for such a member name it in their own status. */
function lacksBaseline({ heldBack = [] }: NodeStatus): boolean {
  return heldBack.includes(`flag ${lastBaselineFlag}`)
}

/** The flags that have chosen the cluster. Without them, a suggested command would reach another cluster, or none. */
function targetOf(command: Command): readonly string[] {
  const { dataDir, endpoints, identity } = command.optsWithGlobals<{
    dataDir?: string
    endpoints?: string[]
    identity?: string
  }>()
  const flags = Object.entries({ '--data-dir': dataDir, '--endpoints': endpoints?.join(','), '--identity': identity })
  return flags.flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]))
}

/** Any member may end the way back, so the earliest time counts. */
function rollbackNotes(statuses: readonly NodeStatus[], target: readonly string[]): readonly string[] {
  const untilMs = Math.min(...statuses.map(({ rollbackUntilMs = Infinity }) => rollbackUntilMs))
  // This is null if no member gives a time, or a Byzantine one gives an invalid time.
  const until: string | null = new Date(untilMs).toJSON()
  if (until === null) return []
  return [
    `The update can be rolled back until ${until.slice(0, -8)}Z, when the offered flags come on, unless a request needs one sooner.`,
    `To switch them on now, run "${shellLine(['nitrostate', 'member', 'finish-upgrade', ...target])}".`,
  ]
}

function notesOf({ probes, members, bft }: Survey, isTable: boolean, target: readonly string[]): readonly string[] {
  const answers = probes.map(({ answer }) => answer)
  const statuses = bft?.statuses ?? answers.filter((answer) => answer !== undefined)
  const away = members
    .filter(({ address }) => probes.some((one) => one.endpoint === address && !answered(one)))
    .map(({ name }) => name)
  return [
    ...(bft !== undefined && isTable && statuses.length > 0
      ? [quorumNote(bft), ...operatorNotes(bft).map(escapeText)]
      : []),
    ...(isTable ? rollbackNotes(statuses, target) : []),
    ...new Set(statuses.flatMap(({ secondCluster: alarm }) => (alarm ? `Alarm: ${escapeText(alarm.message)}.` : []))),
    ...resourceNotes(statuses),
    ...(isTable ? readLeaseNotes(statuses).map(escapeText) : []),
    ...backupNotes(statuses).map(escapeText),
    ...[...(bft === undefined ? [] : evidenceNotes(bft, answers)), ...shareNotes(statuses, away)].map(escapeText),
  ]
}

/** The names of programs, without the state machine's flags. */
function programsOf(names: readonly string[]): readonly string[] {
  return names.filter((name) => !name.startsWith('flag '))
}

/**
 * The column shows only the flags that are not active yet; the JSON output has all of them.
 * Servers of an older release do not report `heldBack`.
 */
function flagsOf({ active, offered, heldBack = [] }: Pick<NodeStatus, 'active' | 'offered' | 'heldBack'>): string {
  const waiting = offered.filter((name) => name.startsWith('flag ') && !active.includes(name))
  const listed = (flags: readonly string[], state: string): readonly string[] =>
    flags.length === 0 ? [] : [`${flags.length > 1 ? 'flags' : 'flag'} ${numbersOf(flags).join(', ')} ${state}`]
  return [...listed(waiting, 'offered'), ...listed(heldBack, 'held back')].join(', ')
}

function numbersOf(flags: readonly string[]): readonly number[] {
  return flags.map((name) => Number(name.slice('flag '.length))).toSorted((a, b) => a - b)
}

/** The rows of the table. They have columns for programs, versions and flags only if there is something to show. */
function tableRows({ probes, members, bft }: Survey): Row[] {
  const answers = probes.flatMap(({ answer }) => (answer === undefined ? [] : [answer]))
  const hasPrograms = answers.some(({ active, offered }) => programsOf([...active, ...offered]).length > 0)
  const hasFlags = answers.some((answer) => flagsOf(answer) !== '')
  const hasVersions = new Set(answers.map(({ version }) => version)).size > 1
  const cell = (text = ''): string => (bft === undefined ? text : clipped(text, bftCellMax))
  return probes.map((one) => ({
    ...tableRow(one, members.find(({ address }) => address === one.endpoint)?.name, bft !== undefined),
    ...(hasPrograms ? { active: cell(programsOf(one.answer?.active ?? []).join(', ')) } : {}),
    ...(hasVersions ? { version: cell(one.answer?.version) } : {}),
    ...(hasFlags ? { flags: cell(one.answer && flagsOf(one.answer)) } : {}),
  }))
}

function tableRow({ endpoint, answer }: Probe<NodeStatus>, name: string | undefined, isBft: boolean): Row {
  return {
    endpoint,
    name: answer?.name ?? name,
    role: answer === undefined ? 'away' : isBft ? bftRole(answer) : answer.role,
    ready: answer?.ready ?? false,
    ...(isBft
      ? { quorum: answer && answer.leader !== '', view: answer?.term }
      : { leader: answer?.leader, term: answer?.term }),
    commit: answer?.commitIndex,
    applied: answer?.appliedIndex,
    revision: answer?.revision,
    keys: answer?.keys,
    uptime: answer === undefined ? undefined : shortTime(answer.uptimeMs),
  }
}

function fullRow({ endpoint, answer, error }: Probe<NodeStatus>): Row {
  return answer === undefined ? { endpoint, error } : { endpoint, ...answer }
}
