/** Sends the same request to several nodes, over one connection each, for `nitrostate status`, `health` and `hash`. */
import type { Command } from 'commander'
import { isNitroError, messageOf } from '../../../base/index.ts'
import { addressOf } from '../../client/members.ts'
import type { Client } from '../../client/index.ts'
import { unreachableHint } from '../hints.ts'
import { note, type CliContext } from '../context.ts'
import { hintLine } from '../failure.ts'
import { followMembers } from '../endpoint-update.ts'
import { openClient, sharedOptions, withNode, type SharedOptions } from '../shared-options.ts'
import { onlyReason } from '../unreachable.ts'

/** The answer of one node, or the error if there is no answer. */
export interface Probe<T> {
  readonly endpoint: string
  /** The address that has answered. It differs from `endpoint` if that is a name of several machines. */
  readonly reached?: string | undefined
  readonly answer: T | undefined
  /** The reason if the node did not answer; otherwise empty. */
  readonly error: string
  readonly tookMs: number
}

/** Whom to ask: the given endpoints, all members, or all members but the replicas that have departed. */
type Scope = 'endpoints' | 'members' | 'present'

/**
 * Probes the nodes of `scope`. If an unreachable address from the identity file no
 * longer belongs to a member, the current members are probed instead.
 */
export async function probeNodes<T>(
  context: CliContext,
  command: Command,
  scope: Scope,
  ask: (client: Client, timeoutMs: number) => Promise<T>,
): Promise<readonly Probe<T>[]> {
  const shared = sharedOptions(context, command)
  const endpoints = await probedEndpoints(context, command, scope)
  const identity = shared.login?.identity
  const all = await probe(context, shared, endpoints, ask)
  // A discovery name leads to one of the members, which must not be shown twice.
  const probes = all.filter(
    ({ endpoint, reached = endpoint }) =>
      endpoints !== identity?.content.endpoints || reached === endpoint || !endpoints.includes(reached),
  )
  const silent = probes.filter(({ error }) => error !== '').map(({ endpoint }) => endpoint)
  const reachable = endpoints.find((one) => !silent.includes(one))
  if (endpoints !== identity?.content.endpoints || silent.length === 0 || reachable === undefined) return probes
  const follow = (client: Client): ReturnType<typeof followMembers> =>
    followMembers(context, command, client, { identity, silent })
  // A user who may not list members gets the results of the first round.
  const members = await withNode(context, shared, reachable, follow).catch(() => undefined)
  return members === undefined ? probes : probe(context, shared, members, ask)
}

/** Asks all endpoints in parallel. It does not reject if a node can't be reached. */
export function probe<T>(
  context: CliContext,
  shared: SharedOptions,
  endpoints: readonly string[],
  ask: (client: Client, timeoutMs: number) => Promise<T>,
): Promise<readonly Probe<T>[]> {
  return Promise.all(
    endpoints.map(async (endpoint) => {
      const started = context.clock.monotonicMs()
      const took = (): number => Math.round((context.clock.monotonicMs() - started) * 10) / 10
      try {
        const result = await askOne(context, shared, endpoint, async (client) => ({
          reached: addressOf(client),
          answer: await ask(client, shared.timeoutMs),
        }))
        return { endpoint, ...result, error: '', tookMs: took() }
      } catch (error) {
        return { endpoint, answer: undefined, error: shortError(error), tookMs: took() }
      }
    }),
  )
}

/**
 * During an upgrade, only the member that owns the data directory accepts the owner's login. Other members are then
 * asked without a login.
 */
async function askOne<T>(
  context: CliContext,
  shared: SharedOptions,
  endpoint: string,
  ask: (client: Client) => Promise<T>,
): Promise<T> {
  try {
    return await withNode(context, shared, endpoint, ask)
  } catch (error) {
    if (shared.login?.owner === undefined || !isNitroError(error, 'PermissionDenied')) throw error
    return withNode(context, { ...shared, login: undefined }, endpoint, ask)
  }
}

/** Prints a hint if no node could be reached. */
export async function hintIfUnreachable(
  context: CliContext,
  { endpointsHint }: SharedOptions,
  probes: readonly Probe<unknown>[],
): Promise<void> {
  if (probes.every(({ error }) => error.startsWith('Unavailable: ')))
    await context.stderr.write(hintLine(endpointsHint ?? unreachableHint, context.invocation))
}

async function probedEndpoints(context: CliContext, command: Command, scope: Scope): Promise<readonly string[]> {
  const shared = sharedOptions(context, command)
  if (scope === 'endpoints') return shared.endpoints
  const client = await openClient(context, shared, shared.endpoints)
  try {
    const members = await client.admin.members({ timeoutMs: shared.timeoutMs })
    const absent = members.filter(({ departed }) => scope === 'present' && departed === true)
    if (absent.length > 0) {
      const names = absent.map(({ name }) => name).join(', ')
      await note(context, `These learners are away and were not asked; the leader will remove them: ${names}`)
    }
    return members.filter((member) => !absent.includes(member)).map(({ address }) => address)
  } finally {
    await client.close()
  }
}

function shortError(error: unknown): string {
  return isNitroError(error) ? `${error.code}: ${onlyReason(error)}` : messageOf(error)
}
