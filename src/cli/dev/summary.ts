/** Prints the summary that `nitrostate dev` shows once its nodes are ready. */
import { bftRole, runsBft } from '../../api/codec.ts'
import { probe } from '../commands/node-probe.ts'
import { note, type CliContext } from '../context.ts'
import { identityOf } from '../identity.ts'
import { printRows } from '../output.ts'
import type { ClusterNode } from './cluster.ts'
import type { DevDirectory } from './directory.ts'

interface SummaryOptions {
  readonly directory: DevDirectory
  readonly tookMs: number
  /** Path of the identity to use; undefined for a plain cluster. */
  readonly identity: string | undefined
}

/** Prints the table of nodes, and where their data is. */
export async function printSummary(
  context: CliContext,
  nodes: readonly ClusterNode[],
  { directory, tookMs, identity }: SummaryOptions,
): Promise<void> {
  const endpoints = nodes.map(({ address }) => address)
  const known = identity === undefined ? undefined : await identityOf(context, identity)
  const shared = { endpoints, output: undefined, timeoutMs: 5000, login: { identity: known } }
  const probes = await probe(context, shared, endpoints, ({ admin }, timeoutMs) => admin.status({ timeoutMs }))
  const roles = probes.map(({ answer }) => answer && (runsBft(answer) ? bftRole(answer) : answer.role))
  const rows = nodes.map(({ address, child }, at) => ({
    name: child.name,
    address,
    role: roles[at],
    pid: child.pid,
  }))
  await printRows(context, 'table', rows, 'address')
  const kept = directory.temporary ? 'The data is deleted at the end' : `The data stays in ${directory.path}`
  await note(context, `\nReady after ${(tookMs / 1000).toFixed(1)} s. ${kept}.`)
}
