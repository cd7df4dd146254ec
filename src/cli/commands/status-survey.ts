/**
 * Collects the statuses and the member table for `nitrostate status` and `member list`. On BFT it compares the members'
 * answers, so that one member can't speak for the others.
 */
import type { Command } from 'commander'
import { messageOf } from '../../../base/index.ts'
import { type BftSummary, checkedStatus, clipped, largestGroup, runsBft, summarizeBft } from '../../api/codec.ts'
import type { MemberInfo, NodeStatus } from '../../api/index.ts'
import type { Client } from '../../client/index.ts'
import { escapeText } from '../bytes-text.ts'
import type { CliContext } from '../context.ts'
import { followMove } from '../endpoint-update.ts'
import { sharedOptions } from '../shared-options.ts'
import { probe, probeNodes, type Probe } from './node-probe.ts'

export interface Survey {
  readonly probes: readonly Probe<NodeStatus>[]
  /** Empty if the user may not list members. */
  readonly members: readonly MemberInfo[]
  /** Undefined on Raft. */
  readonly bft?: BftSummary
}

type Report = Probe<{ readonly status: NodeStatus; readonly members: readonly MemberInfo[] }>

const errorLengthMax = 500

export async function survey(context: CliContext, command: Command, scope: 'endpoints' | 'present'): Promise<Survey> {
  const shared = sharedOptions(context, command)
  const ask = async (client: Client, timeoutMs: number): Promise<NonNullable<Report['answer']>> => {
    await followMove(context, command, client, shared.login?.identity)
    return { status: await client.admin.status({ timeoutMs }), members: await membersOf(client, timeoutMs) }
  }
  const first = await probeNodes(context, command, scope, ask)
  if (scope === 'endpoints' || shared.endpoints.length === 1) {
    return first.some(isFromBft) ? bftSurvey(first, agreedMembers(first)) : raftSurvey(first)
  }
  // One member has chosen the addresses of the first round. A Byzantine one may have listed only processes of its own.
  const asked = new Map(first.map((one) => [one.endpoint, one]))
  const reportsOf = async (endpoints: readonly string[]): Promise<readonly Report[]> => {
    const missing = endpoints.filter((one) => !asked.has(one))
    for (const one of await probe(context, shared, missing, ask)) asked.set(one.endpoint, one)
    return endpoints.flatMap((one) => asked.get(one) ?? [])
  }
  const isPlausible = first.length === 1 || shared.endpoints.filter((one) => asked.has(one)).length > 1
  if (isPlausible && !first.some(isFromBft)) return raftSurvey(first)
  const given = await reportsOf(shared.endpoints)
  if (![...asked.values()].some(isFromBft)) return raftSurvey(first)
  const members = agreedMembers(given)
  return bftSurvey(members.length === 0 ? first : await reportsOf(members.map(({ address }) => address)), members)
}

const isFromBft = ({ answer }: Report): boolean => runsBft(answer?.status)

/** A user who may not list members gets everything else. */
async function membersOf({ admin }: Client, timeoutMs: number): Promise<readonly MemberInfo[]> {
  try {
    return await admin.members({ timeoutMs })
  } catch {
    return []
  }
}

function raftSurvey(reports: readonly Report[]): Survey {
  const members = reports.map(({ answer }) => answer?.members ?? []).find(({ length }) => length > 0) ?? []
  return { members, probes: reports.map((one) => ({ ...one, answer: one.answer?.status })) }
}

/** The table that more than half of the answering nodes have, or else none. */
function agreedMembers(reports: readonly Report[]): readonly MemberInfo[] {
  const tables = reports.flatMap(({ answer }) => (answer === undefined ? [] : [answer.members]))
  const equal = largestGroup(tables, (table) => table.map(({ name, id, address, role }) => [name, id, address, role]))
  if (2 * equal.length <= tables.length) return []
  return (equal[0] ?? []).map((member, at) => ({
    ...member,
    connected: 2 * equal.filter((table) => table[at]?.connected).length >= equal.length,
  }))
}

function bftSurvey(reports: readonly Report[], members: readonly MemberInfo[]): Survey {
  const nameAt = ({ endpoint, reached }: Probe<unknown>): string | undefined =>
    members.find(({ address }) => address === endpoint || address === reached)?.name
  const probes = reports.map((one) => checkedProbe(one, nameAt(one)))
  // By name, so that an endpoint that is given twice counts once.
  const statuses = new Map<string, NodeStatus>()
  for (const one of probes) {
    const name = nameAt(one) ?? one.endpoint
    if (one.answer !== undefined) statuses.set(name, { ...one.answer, name })
  }
  const sizes = probes.flatMap(({ answer }) => (answer === undefined ? [] : (answer.quorum?.members ?? probes.length)))
  const medianSize = sizes.toSorted((a, b) => a - b)[Math.floor(sizes.length / 2)] ?? 0
  return { probes, members, bft: summarizeBft([...statuses.values()], members.length || medianSize) }
}

/** A malformed status counts as no answer. */
function checkedProbe({ answer, ...report }: Report, name: string | undefined): Probe<NodeStatus> {
  if (answer === undefined) return { ...report, answer, error: escapeText(clipped(report.error, errorLengthMax)) }
  try {
    return { ...report, answer: checkedStatus({ ...answer.status, name: name ?? answer.status.name }) }
  } catch (error) {
    return { ...report, answer: undefined, error: `MalformedFrame: ${messageOf(error)}` }
  }
}
