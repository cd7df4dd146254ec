/**
 * `nitrostate locks [PREFIX]`: lists the locks, elections and other synchronization primitives that have holders or
 * waiters.
 */
import { type Command, Option } from 'commander'
import { latin1 } from '../../../base/index.ts'
import type { SyncKind } from '../../api/index.ts'
import { oneOf } from '../arguments.ts'
import { displayBytes } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { printList } from '../listing.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const kinds: readonly SyncKind[] = ['lock', 'rwlock', 'semaphore', 'leader', 'doubleBarrier', 'once', 'assign']

export function locksCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('locks', 'reads'))
    .description('list the locks, leaderships and jobs that are held or waited for')
    .argument('[prefix]', 'list only names that begin with this prefix')
    .addOption(oneOf(new Option('--kind <kind>', 'list only this kind'), kinds))
    .option('--namespace <namespace>', 'list only this namespace (default: all)')
    .action(
      (
        prefix: string | undefined,
        { kind, namespace }: { readonly kind?: SyncKind; readonly namespace?: string },
        command: Command,
      ) =>
        withClient(context, command, async ({ sync }, { output = 'table', timeoutMs }) => {
          const listed = await sync.list({ kind, namespace, prefix, timeoutMs })
          const rows = listed.map(({ holder, kind, namespace, name, item, holding, waiting }) => ({
            kind,
            namespace,
            name: output === 'table' ? displayName(name) : name,
            item,
            holding,
            waiting,
            token: holder?.token,
            lease: holder?.lease,
            label: holder?.label,
          }))
          await printList(context, output, rows, { main: 'name', what: 'locks' })
        }),
    )
}

/** Internal names begin with a zero byte and `n`. They are shown without that prefix, and marked as built in. */
function displayName(name: Uint8Array): Uint8Array | string {
  return latin1(name).startsWith('\0n') ? `${displayBytes(name.subarray(2))} (built in)` : name
}
