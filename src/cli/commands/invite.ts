/**
 * `nitrostate invite`: creates an invite with which a machine joins the cluster, or a person or service gets an
 * identity.
 */
import type { Command } from 'commander'
import { NitroError, decodeInvite, lacksPort, withoutUndefined } from '../../../base/index.ts'
import type { InviteOptions } from '../../api/index.ts'
import { shellLine } from '../../server/index.ts'
import { duration, integer } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { exactTime } from '../measures.ts'
import { printRecord, writeText } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const examples = `
The output is the line to run where the invite is used. Whoever sees it can use it.

Examples:
  nitrostate invite --data-dir data                  # one more machine, within the next hour
  nitrostate invite --uses 2 --data-dir data         # two more
  nitrostate invite --user ada --role app            # ada's laptop
  nitrostate invite --service shop/billing           # a service, however often it starts
  nitrostate trust invites                           # which invites there are`

const noPort =
  'This node has no port, so nobody can use the invite. Open the node with listen and invite again, or use connect({ dataDir }) on this machine.'

interface InviteFlags extends InviteOptions {
  readonly ttl?: number
}

export function inviteCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('invite', 'changes'), [
    'endpoints',
    'identity',
    'dataDir',
    'output',
    'timeout',
  ])
    .description('let a machine, a person or a service into the cluster, by one line to paste')
    .option('--user <name>', 'for this person, who gets an identity for a year; the user is made if there is none')
    .option('--role <name>', 'a role that the user gets')
    .option('--service <namespace/name>', 'for this service, any number of times until it is revoked')
    .option('--learner', 'for a machine that becomes a member without a vote')
    .option('--uses <count>', 'how many may use it (default: 1)', integer(1, 1000))
    .option('--ttl <time>', 'how long it is valid, such as 30m or 24h (default: 1h)', duration)
    .addHelpText('after', examples)
    .action(({ role, service, learner, uses, ttl }: InviteFlags, command: Command) => {
      // The root command has a --user, too, which gets the value.
      const { user } = command.optsWithGlobals<{ readonly user?: string }>()
      if (role !== undefined && user === undefined && service === undefined) {
        throw new NitroError('InvalidArgument', '--role is for a user: give --user too')
      }
      return withClient(context, command, async ({ trust }, { output, timeoutMs }) => {
        const request = withoutUndefined({ user, role, service, learner, uses, ttlMs: ttl, timeoutMs })
        const { invite, number } = await trust.invite(request)
        if (lacksPort(decodeInvite(invite))) await note(context, noPort)
        if (output !== undefined && output !== 'table')
          return printRecord(context, output, { invite, number }, 'invite')
        await writeText(context, `${lineFor(context, request, invite)}\n`)
        const ends =
          service === undefined ? `is valid for ${exactTime(ttl ?? 3_600_000)}` : 'is valid until you revoke it'
        await note(context, `Invite ${number} ${ends}. To revoke it: ${context.invocation} trust revoke ${number}`)
      })
    })
}

/** Returns the command line or variable that redeems the invite. */
function lineFor({ invocation }: CliContext, { user, service }: InviteOptions, invite: string): string {
  if (service !== undefined) return `NITROSTATE_INVITE=${invite}`
  if (user !== undefined) return `${invocation} ${shellLine(['login', invite])}`
  return `${invocation} ${shellLine(['server', '--data-dir', 'data', '--invite', invite])}`
}
