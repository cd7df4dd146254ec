/** `nitrostate trust proposal create|show|sign|submit`: lets several operators of a BFT cluster sign one change. */
import { Command } from 'commander'
import { readOperatorKey } from '../../identity/index.ts'
import { homePath } from '../../server/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { requireHolders } from '../draw-holders.ts'
import { askYes } from '../namespace.ts'
import { printDone, type OutputFormat } from '../output.ts'
import { confirmOrders } from '../proposals/confirm.ts'
import { noteNextStep, offer, withKey } from '../proposals/orders.ts'
import { readProposal, updateProposalFile } from '../proposals/proposal-file.ts'
import { describe, idOf, printProposal, progressOf } from '../proposals/proposal-words.ts'
import { isSignedWith, nameOfSigner, propose, signedWith } from '../proposals/proposal.ts'
import { checkFlags, requestOf, requestOptions } from '../proposals/request.ts'
import type { RequestFlags } from '../proposals/request.ts'
import { historyOf, isApplied, requireComplete, submit } from '../proposals/submit.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { operatorKeyOption } from '../signed-membership.ts'

const examples = `
More than two thirds of the operators must sign a change, and so must each new operator. "show" and
"sign" need no connection. A proposal is void once any other signed change is in force.

Examples:
  nitrostate trust proposal create n5.proposal --add n5=10.0.0.5:7401 --fingerprint FINGERPRINT
  nitrostate trust proposal show n5.proposal
  nitrostate trust proposal sign n5.proposal --operator-key ada.key   # each operator in turn
  nitrostate trust proposal submit n5.proposal`

const copiesHelp = 'file of the proposal, or copies of it that different operators have signed'

export function proposalCommand(context: CliContext): Command {
  return new Command('proposal')
    .description('with BFT: let several operators sign a change, in a file that they pass around')
    .addHelpText('after', examples)
    .addCommand(createCommand(context))
    .addCommand(showCommand(context))
    .addCommand(signCommand(context))
    .addCommand(submitCommand(context))
}

function createCommand(context: CliContext): Command {
  const create = addSharedOptions(declareCommand('create', 'reads'))
    .description('write a proposal to change members, operators, fuel or the key of draws')
    .argument('<file>', 'new file for the proposal')
  for (const option of [...requestOptions(), operatorKeyOption()]) create.addOption(option)
  return create.action((file: string, flags: RequestFlags & { readonly operatorKey?: string }, command: Command) => {
    checkFlags(flags)
    return withClient(context, command, async (client, shared) => {
      const history = await historyOf(client.admin, { timeoutMs: shared.timeoutMs })
      const proposal = propose(history, await requestOf(context, client, shared, history, flags))
      await offer(context, command, file, await withKey(proposal, flags.operatorKey))
    })
  })
}

function showCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('show', 'standalone'), ['output'])
    .description('say what a proposal changes, and who has signed it')
    .argument('<file...>', copiesHelp)
    .action(async (files: readonly string[], _options: unknown, command: Command) => {
      await printProposal(context, outputOf(command), await readProposal(files))
    })
}

interface SignFlags {
  readonly operatorKey: string
  readonly yes?: true
}

function signCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('sign', 'standalone'), ['output'])
    .description('say what a proposal changes, and add your signature to its file')
    .argument('<file>', 'file of the proposal')
    .addOption(operatorKeyOption().makeOptionMandatory())
    .option('--yes', 'do not ask; on a terminal, it asks first')
    .action(async (file: string, { operatorKey, yes }: SignFlags, command: Command) => {
      const proposal = await readProposal([file])
      const key = await readOperatorKey(homePath(operatorKey))
      const name = nameOfSigner(proposal, key)
      const output = outputOf(command)
      await (output === 'table' ? context.stdout : context.stderr).write(`${describe(proposal)}\n`)
      const isNew = !isSignedWith(proposal, key)
      if (isNew && yes !== true && context.stdin.isTerminal) await askYes(context, `Sign this as ${name}?`)
      const signed = signedWith(proposal, key)
      if (isNew) await updateProposalFile(file, signed)
      else await note(context, `${name} has signed this already.`)
      if (output === 'table') await context.stdout.write(`${progressOf(signed)}\n`)
      else await printProposal(context, output, signed)
      await noteNextStep(context, file, signed)
    })
}

function submitCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('submit', 'changes'))
    .description('give a proposal with enough signatures to the cluster')
    .argument('<file...>', copiesHelp)
    .option('--force', 'go on even if the key of draws may be lost')
    .action(async (files: readonly string[], { force }: { readonly force?: true }, command: Command) => {
      const proposal = await readProposal(files)
      const { epoch, joining, leaving } = proposal.change
      await withClient(context, command, async (client, shared) => {
        const { admin } = client
        const { output = 'table', timeoutMs } = shared
        const wasApplied = await isApplied(admin, proposal, { timeoutMs })
        if (!wasApplied) {
          requireComplete(proposal)
          if (force !== true && joining.length + leaving.length > 0)
            await requireHolders(context, admin, shared, leaving, joining.length)
          await submit(admin, proposal, { timeoutMs, force })
        }
        await confirmOrders({ context, client, command }, proposal)
        const sentence = wasApplied ? 'The cluster has applied this proposal before.' : 'The change is in force.'
        return printDone(context, output, { submitted: idOf(proposal), epoch: epoch + 1 }, sentence)
      })
    })
}

function outputOf(command: Command): OutputFormat {
  return command.optsWithGlobals<{ readonly output?: OutputFormat }>().output ?? 'table'
}
