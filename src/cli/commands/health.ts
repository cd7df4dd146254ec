/** `nitrostate health`: checks that each node can serve a linearizable read. */
import type { Command } from 'commander'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { exitCodes, ExitWith } from '../exit-codes.ts'
import { printRows } from '../output.ts'
import { sharedOptions, addSharedOptions } from '../shared-options.ts'
import { hintIfUnreachable, probeNodes } from './node-probe.ts'

const examples = `
A node is healthy if a linearizable read through it succeeds; this needs a leader and a majority of
the members. The exit code is 0 if all nodes are healthy, else 5.

Examples:
  nitrostate health
  nitrostate health --cluster --timeout 2s`

export function healthCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('health', 'reads'))
    .description('check that each node can answer an up-to-date read')
    .option('--cluster', 'ask all members of the cluster, not only those of --endpoints')
    .addHelpText('after', examples)
    .action(async ({ cluster }: { readonly cluster?: true }, command: Command) => {
      const shared = sharedOptions(context, command)
      const scope = cluster === true ? 'present' : 'endpoints'
      const probes = await probeNodes(context, command, scope, async ({ store }, timeoutMs) => {
        await store.get('health', { timeoutMs, consistency: 'linearizable' })
        return true
      })
      const rows = probes.map(({ endpoint, answer, tookMs, error }) => ({
        endpoint,
        healthy: answer === true,
        tookMs,
        error: error === '' ? undefined : error,
      }))
      await printRows(context, shared.output ?? 'table', rows, 'healthy')
      await hintIfUnreachable(context, shared, probes)
      if (rows.some(({ healthy }) => !healthy)) throw new ExitWith(exitCodes.unavailable)
    })
}
