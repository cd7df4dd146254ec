/**
 * `nitrostate lease grant|keep|revoke|ttl|list`: manages leases. The keys attached to a lease are deleted when it ends.
 */
import { Argument, Command, Option } from 'commander'
import { NitroError, isNitroError, text, timerMsMax } from '../../../base/index.ts'
import type { Leases } from '../../api/index.ts'
import { holderMs } from '../../store/index.ts'
import { integer, lifetime } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { printList } from '../listing.ts'
import { printRecord } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const examples = `
Examples:
  nitrostate lease grant 30s                  # create a lease; prints its id, such as 1
  nitrostate put workers/7 here --lease 1     # write a key that is deleted when lease 1 ends
  nitrostate lease keep 1                     # keep the lease alive until Ctrl-C
  nitrostate lease ttl 1 --keys               # print the time left, and the keys`

export function leaseCommand(context: CliContext): Command {
  return new Command('lease')
    .description('manage leases; the keys attached to a lease are deleted when it ends')
    .addHelpText('after', examples)
    .addCommand(grantCommand(context))
    .addCommand(keepCommand(context))
    .addCommand(revokeCommand(context))
    .addCommand(ttlCommand(context))
    .addCommand(listCommand(context))
}

const idArgument = (): Argument => new Argument('<id>', 'id of the lease').argParser(integer(1))

function grantCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('grant', 'changes'))
    .description('create a lease; prints its id')
    .addArgument(
      new Argument('<ttl>', 'time after which the lease ends if it is not renewed, such as 30s; at least 1s').argParser(
        lifetime,
      ),
    )
    .addOption(new Option('--id <id>', 'id of the new lease (default: the next free one)').argParser(integer(1)))
    .action((ttl: number, { id: wanted }: { readonly id?: number }, command: Command) =>
      withClient(context, command, async ({ leases }, { output, timeoutMs }) => {
        const { id, ttlMs } = await leases.grant({ ttlMs: ttl, id: wanted, timeoutMs })
        await printRecord(context, output ?? 'table', { id, ttlMs }, 'id')
        const [bare = ''] = command.args
        if (/^\d+$/.test(bare))
          await note(context, `A number without a unit is milliseconds; for seconds, write ${bare}s.`)
      }),
    )
}

function keepCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('keep', 'changes'))
    .description('keep a lease alive until Ctrl-C; exit code 4 if it is lost')
    .addArgument(idArgument())
    .option('--once', 'renew the lease only once')
    .action((id: number, { once }: { readonly once?: true }, command: Command) =>
      withClient(context, command, async ({ leases }, { output = 'table', timeoutMs }) => {
        const interrupt = new AbortController()
        const stop = context.onInterrupt(() => interrupt.abort())
        try {
          if (once !== true) await note(context, `Keeping lease ${id} alive. Press Ctrl-C to stop.`)
          for await (const ttlMs of renewals(context, leases, id, timeoutMs, interrupt.signal)) {
            if (output === 'table') await context.stdout.write(`lease ${id} renewed for ${ttlMs} ms\n`)
            else await printRecord(context, output, { id, ttlMs }, 'ttlMs')
            if (once === true) return
          }
        } catch (error) {
          if (!interrupt.signal.aborted) throw error
        } finally {
          stop()
        }
      }),
    )
}

/**
 * Renews a lease after each third of the time for which its holder may rely on it, and yields the time to live. Throws
 * `LeaseLost`.
 */
async function* renewals(
  { clock, scheduler }: CliContext,
  leases: Leases,
  id: number,
  timeoutMs: number,
  signal: AbortSignal,
): AsyncGenerator<number, void, undefined> {
  // Before the first renewal nothing is known about the lease, so a failure does not mean that it is lost.
  let boundMs = Infinity
  while (!signal.aborted) {
    const sentMs = clock.monotonicMs()
    if (sentMs >= boundMs) throw lost(id, 'it could not be renewed in time')
    const options = { signal, timeoutMs: Math.max(1, Math.min(boundMs - sentMs, timeoutMs)) }
    const ttlMs = await leases.keepAlive(id, options).catch((error: unknown) => {
      if (isNitroError(error, 'LeaseNotFound')) throw lost(id, 'there is no such lease, or it has expired')
      if (boundMs < Infinity && isNitroError(error) && error.retryable) return undefined
      throw error
    })
    if (ttlMs !== undefined) {
      yield ttlMs
      boundMs = sentMs + holderMs(ttlMs)
    }
    const nextMs = ttlMs === undefined ? sentMs + 100 : sentMs + holderMs(ttlMs) / 3
    await new Promise<void>((resolve) => {
      const end = (): void => {
        timer.cancel()
        signal.removeEventListener('abort', end)
        resolve()
      }
      const timer = scheduler.after(Math.min(Math.max(0, nextMs - clock.monotonicMs()), timerMsMax), end)
      signal.addEventListener('abort', end)
    })
  }
}

function lost(id: number, why: string): NitroError {
  return new NitroError('LeaseLost', `lease ${id}: ${why}`, { details: { lease: id } })
}

function revokeCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('revoke', 'changes'))
    .description('end a lease now and delete its keys; prints how many were deleted')
    .addArgument(idArgument())
    .action((id: number, _options: unknown, command: Command) =>
      withClient(context, command, async ({ leases }, { output, timeoutMs }) => {
        const { deleted, revision } = await leases.revoke(id, { timeoutMs })
        await printRecord(context, output ?? 'table', { deleted, revision }, 'deleted')
      }),
    )
}

function ttlCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('ttl', 'reads'))
    .description('print how long a lease has left, and how many keys it has')
    .addArgument(idArgument())
    .option('--keys', 'also print the keys')
    .action((id: number, { keys: withKeys }: { readonly keys?: true }, command: Command) =>
      withClient(context, command, async ({ leases }, { output, timeoutMs }) => {
        const { keys, more, ...facts } = await leases.timeToLive(id, { keys: withKeys, timeoutMs })
        const named = withKeys === true ? { keys: keys.map((key) => text(key)) } : {}
        await printRecord(context, output ?? 'table', { ...facts, ...named }, 'remainingMs')
        if (more) await note(context, 'The list is incomplete: the lease has more keys than fit in one answer.')
      }),
    )
}

function listCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('list', 'reads'))
    .description('list the ids of all leases')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ leases }, { output = 'table', timeoutMs }) => {
        const ids = await leases.list({ timeoutMs })
        await printList(
          context,
          output,
          ids.map((id) => ({ id })),
          { main: 'id', what: 'leases' },
        )
      }),
    )
}
