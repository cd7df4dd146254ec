/**
 * Calls a program: your own code that runs inside the replicated state machine, once per command on every node.
 *
 * The program here is the bank in bank.ts. A transfer is one atomic command, which the program can refuse with its own
 * error code.
 */
import { isNitroError, openNode } from 'nitrostate'
import type { Value } from 'nitrostate'
import { bank } from './bank.ts'

await using node = await openNode({ programs: [bank] })

show('deposit:', await node.programs.bank.deposit({ to: 'ada', amount: 100 }))
show('transfer:', await node.programs.bank.transfer({ from: 'ada', to: 'grace', amount: 30 }))
try {
  await node.programs.bank.transfer({ from: 'grace', to: 'ada', amount: 31 })
} catch (error) {
  if (!isNitroError(error, 'ProgramError')) throw error
  show('refused:', { executed: error.executed, ...error.details })
}
const hold = await node.programs.bank.hold({ from: 'ada', amount: 50, ttlMs: 60_000 })
show('available beside a hold:', await node.programs.bank.available('ada'))
show('paid:', await node.programs.bank.pay({ from: 'ada', hold, to: 'grace' }))
show('total:', await node.programs.bank.total())

function show(what: string, value: Value): void {
  console.log(what, JSON.stringify(value))
}
