/** `nitrostate member fuel`: shows the fuel of a BFT cluster's members, and lets the operator set its rate. */
import type { Command } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { signFuelOrder } from '../../../execution/index.ts'
import type { FuelReport } from '../../api/index.ts'
import { readOperatorKey } from '../../identity/index.ts'
import { severalOperators } from '../../proofs/index.ts'
import { homePath } from '../../server/index.ts'
import { countOf, unlimited } from '../cluster-settings.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { percent } from '../measures.ts'
import { announce } from '../namespace.ts'
import { printRecord, printRows, type OutputFormat } from '../output.ts'
import { historyIn, propose, signedWith } from '../proposals/proposal.ts'
import { submit } from '../proposals/submit.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { operatorKeyOption } from '../signed-membership.ts'

export function fuelCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('fuel', 'may change'))
    .description('with BFT: show or set how much work each member may cause')
    .argument('[rate]', `fuel per second and member, such as 500M; "default" or "${unlimited}"`)
    .addOption(operatorKeyOption())
    .action(async (typed: string | undefined, { operatorKey }: { readonly operatorKey?: string }, command: Command) => {
      const rate = typed === undefined ? undefined : readRate(typed)
      if (rate !== undefined) await announce(context, command)
      return withClient(context, command, async ({ admin }, { output = 'table', timeoutMs }) => {
        const report = await admin.fuel({ timeoutMs })
        if (report.members.length === 0)
          throw new NitroError('ProtocolMismatch', 'only the members of a BFT cluster have fuel; this one runs Raft')
        if (rate === undefined) return print(context, output, report)
        const card = await admin.card({ timeoutMs })
        const history = historyIn(card)
        if (history !== undefined && history.operators.length > 1) throw severalOperators(history.operators.length)
        if (operatorKey === undefined)
          throw new NitroError('InvalidArgument', "only the cluster's operator sets the rate: give --operator-key")
        const key = await readOperatorKey(homePath(operatorKey))
        if (history?.hasNewOperators === true) {
          await submit(admin, signedWith(propose(history, { fuel: rate }), key), { timeoutMs })
          return print(context, output, await admin.fuel({ timeoutMs }))
        }
        const { clusterId } = card
        const signed = signFuelOrder({ clusterId, number: report.orders + 1, rate }, (text) => key.sign(text))
        return print(context, output, await admin.setFuel(signed, { timeoutMs }))
      })
    })
}

export function readRate(typed: string): number | null {
  const text = typed.toLowerCase()
  if (text === 'default') return null
  if (text === unlimited) return 0
  const rate = /^\d+$/.test(text) ? Number(text) : countOf(text)
  if (rate > 0) return rate
  const message = `the rate is a number from 1M on, such as 500M, "default" or "${unlimited}", not ${JSON.stringify(typed)}`
  throw new NitroError('InvalidArgument', message)
}

async function print(context: CliContext, output: OutputFormat, report: FuelReport): Promise<void> {
  if (output !== 'table') return printRecord(context, output, report, 'rate')
  const { limitsAll, members, rate } = report
  const rows = members.map(({ name, left }) =>
    rate === 0 ? { name, rate: unlimited } : { name, rate: `${rate / 1e6}M`, left: percent(left, rate) },
  )
  await printRows(context, output, rows, 'name')
  if (rate > 0 && !limitsAll) {
    const advice = '"nitrostate member fuel default --operator-key FILE" limits all commands'
    await note(context, `Only deployed programs cost fuel, as after an upgrade. ${advice}.`)
  }
}
