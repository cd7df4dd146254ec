/**
 * The rules of a ledger that four companies share. Each member of the cluster runs them.
 *
 * A method does not learn who calls it. So each company has a program of its own, which only that company may call, and
 * nobody may write the keys directly.
 *
 *   ledger/balance/COMPANY   what the company has received, less what it has paid
 *   ledger/payment/NUMBER    a payment, as JSON
 */
import { ProgramError, defineProgram } from 'nitrostate'
import type { Transaction } from 'nitrostate'
import { companies, programOf } from './terms.ts'
import type { Order, Payment } from './terms.ts'

/** How far a balance may fall below zero. */
const creditLimit = 1000

const numberAt = (tx: Transaction, key: string): number => Number(new TextDecoder().decode(tx.get(key)))

function pay(tx: Transaction, from: string, { to, amount, note }: Order): Payment {
  // Any client can send any arguments.
  const isAmount = Number.isSafeInteger(amount) && amount > 0
  if (!companies.includes(to) || to === from || !isAmount || typeof note !== 'string' || note.length > 200)
    throw new ProgramError('BadArguments')
  const balance = numberAt(tx, `ledger/balance/${from}`)
  if (balance - amount < -creditLimit) throw new ProgramError('OverTheLimit', { available: balance + creditLimit })

  const payment = { number: numberAt(tx, 'ledger/count') + 1, from, to, amount, note }
  tx.put('ledger/count', String(payment.number))
  tx.put(`ledger/payment/${String(payment.number).padStart(9, '0')}`, JSON.stringify(payment))
  tx.put(`ledger/balance/${from}`, String(balance - amount))
  tx.put(`ledger/balance/${to}`, String(numberAt(tx, `ledger/balance/${to}`) + amount))
  return payment
}

/** `--programs` loads the default export. */
export default companies.map((company) =>
  defineProgram({
    name: programOf(company),
    version: 1,
    methods: { pay: (tx, order: Order) => pay(tx, company, order) },
  }),
)
