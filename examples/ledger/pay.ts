/** A company pays another, and keeps the receipt. It believes no single member, not even its own. */
import { writeFile } from 'node:fs/promises'
import { connect, isNitroError } from 'nitrostate'
import { programOf } from './terms.ts'
import type { Payment } from './terms.ts'

const [from, to, amount, note = ''] = process.argv.slice(2)
if (from === undefined || to === undefined || amount === undefined) {
  console.error('usage: pay.ts FROM TO AMOUNT [NOTE]')
  process.exit(2)
}

let receipt: Uint8Array = new Uint8Array()
const client = await connect({
  identity: `${from}.json`,
  verify: {
    onReceipt(bytes, { method }) {
      if (method === 'pay') receipt = bytes
    },
  },
})
try {
  const order = { to, amount: Number(amount), note }
  const { number } = (await client.programs.call(programOf(from), 'pay', order)) as Payment
  await writeFile(`payment-${number}.receipt`, receipt)
  // This read has a receipt, too.
  const balance = await client.store.get(`ledger/balance/${from}`)
  console.log(`Paid. The receipt is in payment-${number}.receipt, and ${from} has a balance of ${balance?.text()}.`)
} catch (error) {
  if (!isNitroError(error, 'ProgramError')) throw error
  // A refusal is proven just as a payment is.
  await writeFile('refusal.receipt', receipt)
  console.error(`Refused: ${String(error.details['code'])}. The receipt is in refusal.receipt.`)
  process.exitCode = 1
} finally {
  await client.close()
}
