/** `nitrostate service queue ...`: shows the jobs of queues, retries or removes them, and pauses queues. */
import { Command, Option } from 'commander'
import { NitroError } from '../../../../base/index.ts'
import { jobStates } from '../../../platform/service/codec.ts'
import type { JobState } from '../../../platform/service/codec.ts'
import { withApp } from '../../app.ts'
import { integer } from '../../arguments.ts'
import { escapeText } from '../../bytes-text.ts'
import { declareCommand, type Effect } from '../../command-effect.ts'
import { note, type CliContext } from '../../context.ts'
import { printJson } from '../../json-output.ts'
import { printList, printListing } from '../../listing.ts'
import { addNamespaceOptions, confirm, yesOption } from '../../namespace.ts'
import { printDone, printRecord } from '../../output.ts'
import { changeJob, existingJob, existingQueue, jobRows, namespaceNotes, queueRows, wholeJob } from '../../queues.ts'

const examples = `
Examples:
  nitrostate service queue list --all-namespaces
  nitrostate service queue jobs mails --state failed
  nitrostate service queue get mails invoice-3
  nitrostate service queue retry mails --all`

export function queueCommand(context: CliContext): Command {
  return new Command('queue')
    .description('look at queues, pause them, and retry or discard failed jobs')
    .addHelpText('after', examples)
    .addCommand(listCommand(context))
    .addCommand(jobsCommand(context))
    .addCommand(getCommand(context))
    .addCommand(failedCommand(context, 'retry', 'run a failed job again, or all of them'))
    .addCommand(failedCommand(context, 'discard', 'remove a failed job, or all of them').addOption(yesOption()))
    .addCommand(cancelCommand(context))
    .addCommand(pauseCommand(context, 'pause', 'let running jobs finish, and start no others'))
    .addCommand(pauseCommand(context, 'resume', 'let the workers of a paused queue take jobs again'))
    .addCommand(removeCommand(context))
}

const subcommand = (name: string, effect: Effect, description: string): Command =>
  addNamespaceOptions(declareCommand(name, effect)).description(description).argument('<queue>', 'name of the queue')

function listCommand(context: CliContext): Command {
  return addNamespaceOptions(declareCommand('list', 'reads'))
    .description('list the queues of the namespace, and count their jobs')
    .option('--all-namespaces', 'list the queues of the whole cluster')
    .action(({ allNamespaces }: { readonly allNamespaces?: true }, command: Command) =>
      withApp(context, command, async (scope) => {
        const rows = await queueRows(scope, context.clock, allNamespaces === true)
        await printList(context, scope.output ?? 'table', rows, { main: 'name', what: 'queues' })
        for (const line of await namespaceNotes(scope, context.clock, rows)) await note(context, escapeText(line))
      }),
    )
}

function jobsCommand(context: CliContext): Command {
  return subcommand('jobs', 'reads', 'list the jobs of a queue, failed ones first')
    .addOption(new Option('--state <state>', 'list only these jobs').choices(jobStates))
    .addOption(new Option('--limit <count>', 'list at most this many jobs').argParser(integer(1)))
    .action(
      (name: string, { state, limit }: { readonly state?: JobState; readonly limit?: number }, command: Command) =>
        withApp(context, command, (scope) => {
          const listing = { main: 'id', limit, what: state === undefined ? 'jobs' : `${state} jobs` }
          return printListing(context, scope.output ?? 'table', listing, () => jobRows(scope, name, state))
        }),
    )
}

function getCommand(context: CliContext): Command {
  return subcommand('get', 'reads', 'print a job with its data as JSON')
    .argument('<id>', 'id of the job')
    .action((name: string, id: string, _options: unknown, command: Command) =>
      withApp(context, command, async (scope) => {
        const job = wholeJob(await existingJob(scope, name, id))
        await printJson(context, scope.output ?? 'json', scope.output === 'value' ? { data: job.data } : job)
      }),
    )
}

function failedCommand(context: CliContext, action: 'retry' | 'discard', description: string): Command {
  const field = action === 'retry' ? 'retried' : 'discarded'
  return subcommand(action, 'changes', description)
    .argument('[id]', 'id of the job')
    .option('--all', `${action} all failed jobs`)
    .action(async (name: string, id: string | undefined, { all }: { readonly all?: true }, command: Command) => {
      if ((id === undefined) === (all === undefined))
        throw new NitroError('InvalidArgument', 'give either the id of a failed job or --all')
      const which = id === undefined ? 'all failed jobs' : `the job ${id}`
      if (action === 'discard') await confirm(context, command, escapeText(`Discard ${which} of ${name}?`))
      await withApp(context, command, async (scope) => {
        const { output = 'table', timeoutMs } = scope
        let count = 1
        if (id === undefined) count = await (await existingQueue(scope, name))[`${action}All`]({ timeoutMs })
        else await changeJob(scope, name, action, id)
        await printRecord(context, output, { [field]: count }, field)
      })
    })
}

function cancelCommand(context: CliContext): Command {
  return subcommand('cancel', 'changes', 'remove a waiting or delayed job')
    .argument('<id>', 'id of the job')
    .addOption(yesOption())
    .action(async (name: string, id: string, _options: unknown, command: Command) => {
      const what = escapeText(`the job ${id} of ${name}`)
      await confirm(context, command, `Cancel ${what}?`)
      await withApp(context, command, async (scope) => {
        await changeJob(scope, name, 'cancel', id)
        await printDone(context, scope.output ?? 'table', { cancelled: id }, `Cancelled ${what}.`)
      })
    })
}

function pauseCommand(context: CliContext, action: 'pause' | 'resume', description: string): Command {
  return subcommand(action, 'changes', description).action((name: string, _options: unknown, command: Command) =>
    withApp(context, command, async (scope) => {
      await (await existingQueue(scope, name))[action]({ timeoutMs: scope.timeoutMs })
      const done =
        action === 'pause' ? `Paused the queue ${name}. Its running jobs finish.` : `Resumed the queue ${name}.`
      await printDone(context, scope.output ?? 'table', { [`${action}d`]: name }, escapeText(done))
    }),
  )
}

function removeCommand(context: CliContext): Command {
  return subcommand('remove', 'changes', 'remove a queue with all its jobs')
    .addOption(yesOption())
    .action(async (name: string, _options: unknown, command: Command) => {
      const what = escapeText(`the queue ${name} with its jobs`)
      await confirm(context, command, `Remove ${what}?`)
      await withApp(context, command, async (scope) => {
        const jobs = await (await existingQueue(scope, name)).remove({ timeoutMs: scope.timeoutMs })
        await printDone(context, scope.output ?? 'table', { removed: name, jobs }, `Removed ${what}.`)
      })
    })
}
