/**
 * `nitrostate hash`: prints the state hash of each node, and compares the hashes of nodes that are at the same log
 * index.
 */
import type { Command } from 'commander'
import type { HashInfo } from '../../api/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { exitCodes, ExitWith } from '../exit-codes.ts'
import { printRows } from '../output.ts'
import { sharedOptions, addSharedOptions } from '../shared-options.ts'
import { hintIfUnreachable, probeNodes } from './node-probe.ts'

const examples = `
Nodes at the same position ("index") of the log must have the same hash. The exit code is 1 if two
hashes at one index differ, and 5 if no node answers.

Examples:
  nitrostate hash --cluster`

export function hashCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('hash', 'reads'))
    .description('check that all nodes have the same state, by comparing hashes')
    .option('--cluster', 'ask all members of the cluster, not only those of --endpoints')
    .addHelpText('after', examples)
    .action(async ({ cluster }: { readonly cluster?: true }, command: Command) => {
      const shared = sharedOptions(context, command)
      const scope = cluster === true ? 'present' : 'endpoints'
      const probes = await probeNodes(context, command, scope, (client, timeoutMs) => client.admin.hash({ timeoutMs }))
      const answers: HashInfo[] = []
      for (const { endpoint, answer, error } of probes) {
        if (answer === undefined) await note(context, `${endpoint}: ${error}`)
        else answers.push(answer)
      }
      await hintIfUnreachable(context, shared, probes)
      if (answers.length === 0) throw new ExitWith(exitCodes.unavailable)
      const rows = answers.map(({ name, index, revision, hash }) => ({ name, index, revision, hash }))
      await printRows(context, shared.output ?? 'table', rows, 'hash')
      const verdict = compareHashes(answers)
      await note(context, verdictText[verdict])
      if (verdict === 'differ') throw new ExitWith(exitCodes.error)
    })
}

const verdictText = {
  agree: 'The hashes agree.',
  differ: 'The hashes DIFFER at the same index: the states of these nodes are not the same.',
  'not comparable': 'Not compared: no two nodes answered at the same index. Try again when there are fewer writes.',
} as const

/** Whether hashes at equal indexes are equal; `not comparable` when no two indexes are equal. */
export function compareHashes(answers: readonly HashInfo[]): keyof typeof verdictText {
  const seen = new Map<number, string>()
  let compared = false
  for (const { index, hash } of answers) {
    const other = seen.get(index)
    if (other !== undefined && other !== hash) return 'differ'
    compared ||= other !== undefined
    seen.set(index, hash)
  }
  return compared ? 'agree' : 'not comparable'
}
