/**
 * Implements the `nitrostate mesh` commands, each of which joins a gossip mesh while it runs. Labels, addresses and
 * values come from untrusted peers, and are escaped for printing.
 */
import type { Command } from 'commander'
import { NitroError, isNitroError, parseJsonWithBigints, refuseRounding, silentLogger } from '../../base/index.ts'
import type { Logger, Value } from '../../base/index.ts'
import { openMesh } from '../platform/mesh/index.ts'
import type { Mesh, MeshMember, MeshOptions } from '../platform/mesh/index.ts'
import { homePath } from '../server/index.ts'
import { pause } from '../waiting/index.ts'
import { escapeText } from './bytes-text.ts'
import { note, type CliContext } from './context.ts'
import { brief, jsonValue } from './doc/values.ts'
import { withHint } from './failure.ts'
import { displayField, printDone, printRows, writeText, type OutputFormat } from './output.ts'
import { serveMetrics } from './metrics-server.ts'

interface Flags extends Pick<
  MeshOptions,
  'join' | 'identity' | 'users' | 'insecure' | 'listen' | 'advertise' | 'allowOrigin'
> {
  readonly metricsListen?: string
  readonly output?: OutputFormat
  readonly timeout?: number
  readonly limit?: number
  readonly largeIntegers?: string
}

export const meshActions = { members, publish, watch, run }

/**
 * How long to wait for gossip to be exchanged with peers. The protocol has no acknowledgement that an exchange is
 * complete.
 */
const settleMs = 300

function open(context: CliContext, command: Command, more: Partial<MeshOptions> = {}): Promise<Mesh> {
  const { join, identity, users, insecure, listen, advertise, allowOrigin } = command.opts<Flags>()
  if (join === undefined && listen === undefined)
    throw new NitroError('InvalidArgument', 'give the address of a member, such as --join 127.0.0.1:7500')
  return openMesh({
    name: command.args[0] ?? '',
    label: `nitrostate mesh ${command.name()}`,
    identity: identity && homePath(identity),
    join,
    users,
    insecure,
    listen,
    advertise,
    allowOrigin,
    ports: context,
    ...more,
  })
}

/** Waits until the mesh is joined. Replaces the default error hints, which are about clusters. */
function waitForJoin(mesh: Mesh, timeoutMs: number | undefined): Promise<void> {
  return mesh.joined({ timeoutMs }).catch((error: unknown) => {
    if (!(error instanceof NitroError)) throw error
    const hint =
      error.code === 'Unavailable'
        ? 'does a member listen at --join? "nitrostate mesh run" starts one'
        : 'check --join and the name of the mesh, and --identity and --users at both ends; see "nitrostate mesh --help"'
    throw withHint(error, hint)
  })
}

async function members(context: CliContext, command: Command): Promise<void> {
  const { output = 'table', timeout } = command.optsWithGlobals<Flags>()
  await using mesh = await open(context, command)
  await waitForJoin(mesh, timeout)
  await pause(context.scheduler, settleMs)
  const rows = mesh
    .members()
    .slice(1)
    .map(({ id, label, address, state, links, protocols }) => {
      return { id, label, address, state, links: links.filter((one) => one !== mesh.id).length, protocols }
    })
  await printRows(context, output, rows, 'id')
}

async function publish(context: CliContext, command: Command): Promise<void> {
  const { output = 'table', timeout, largeIntegers } = command.optsWithGlobals<Flags>()
  const [, topic = '', json = ''] = command.args
  refuseRounding(largeIntegers, context.environment)
  const value = valueOf(json)
  await using mesh = await open(context, command)
  await waitForJoin(mesh, timeout)
  mesh.publish(topic, value)
  await pause(context.scheduler, settleMs)
  await printDone(context, output, { topic, from: mesh.id }, `Published on ${escapeText(topic)}.`)
}

function valueOf(json: string): Value {
  try {
    return parseJsonWithBigints(json) as Value
  } catch (error) {
    if (isNitroError(error)) throw error
    throw new NitroError('InvalidArgument', `the value is not JSON; a text needs quotes of its own: '"hello"'`)
  }
}

async function watch(context: CliContext, command: Command): Promise<void> {
  const { output = 'table', timeout, limit = Infinity } = command.optsWithGlobals<Flags>()
  const topics = new Set(command.args.slice(1))
  await using mesh = await open(context, command)
  await untilInterrupted(context, async (end) => {
    let left = limit
    const print = (record: object, line: string, main: string): void => {
      if (left-- <= 0) return
      const json = JSON.stringify(record, undefined, output === 'json' ? 2 : undefined)
      const written = writeText(context, `${output === 'table' ? line : output === 'value' ? main : json}\n`)
      written.then(left === 0 ? () => end() : undefined, () => end(written))
    }
    for (const topic of topics) {
      mesh.subscribe(topic, (value, from) =>
        print({ topic, from, value: jsonValue(value) }, `${lineOf([topic, from])}  ${brief(value)}`, brief(value)),
      )
    }
    if (topics.size === 0)
      mesh.watch((member) => print(memberRecord(member), memberLine(member), displayField(member.id)))
    await waitForJoin(mesh, timeout)
    await note(context, 'Watching. Press Ctrl-C to stop.')
  })
}

const lineOf = (fields: readonly string[]): string => fields.map(displayField).join('  ')
const memberRecord = ({ state, id, label, address }: MeshMember): Record<string, string> => ({
  state,
  id,
  label,
  address,
})
const memberLine = (member: MeshMember): string => lineOf(Object.values(memberRecord(member)))

async function run(context: CliContext, command: Command): Promise<void> {
  const { metricsListen } = command.opts<Flags>()
  const metrics = metricsListen === undefined ? undefined : await serveMetrics(metricsListen, 'mesh')
  const warn: Logger['warn'] = (fields, text) => void note(context, escapeText(`${text}: ${JSON.stringify(fields)}`))
  try {
    await using mesh = await open(context, command, { metrics, logger: { ...silentLogger, warn, error: warn } })
    mesh.watch((member) => void note(context, memberLine(member)))
    await untilInterrupted(context, () => note(context, `Listening on ${mesh.address}. Press Ctrl-C to stop.`))
  } finally {
    metrics?.close()
  }
}

/** Runs `begin` and waits for Ctrl-C. Also settles when `begin` fails or calls `end`. */
function untilInterrupted(
  context: CliContext,
  begin: (end: (as?: Promise<void>) => void) => Promise<void>,
): Promise<void> {
  let stop: () => void
  return new Promise<void>((resolve, reject) => {
    stop = context.onInterrupt(() => resolve())
    begin(resolve).catch(reject)
  }).finally(() => stop())
}
