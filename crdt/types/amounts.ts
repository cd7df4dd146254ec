/** Exact integer arithmetic for the counter CRDTs: numbers while the values are small, bigints beyond. */
import type { Value } from '../../base/index.ts'
import { NitroError } from '../../base/index.ts'

/** An integer in its canonical form: a number while that is a safe integer, a bigint otherwise. */
export type Amount = number | bigint

/** The canonical form of an integer. Throws `InvalidArgument` for anything else. */
export function amountOf(given: number | bigint): Amount {
  if (typeof given === 'number' && Number.isSafeInteger(given)) return given === 0 ? 0 : given
  if (typeof given !== 'bigint') {
    const shown = typeof given === 'number' ? given : `a ${typeof given}`
    throw new NitroError('InvalidArgument', `an amount is an integer, a bigint when it is large; not ${shown}`)
  }
  return given >= BigInt(Number.MIN_SAFE_INTEGER) && given <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(given) : given
}

/** Whether a value is an amount in its canonical form. */
export function isAmount(value: Value): value is Amount {
  if (typeof value === 'bigint') return typeof amountOf(value) === 'bigint'
  return typeof value === 'number' && Number.isSafeInteger(value)
}

/** The exact sum. */
export function addAmounts(a: Amount, b: Amount): Amount {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b
    if (Number.isSafeInteger(sum)) return sum === 0 ? 0 : sum
  }
  return amountOf(BigInt(a) + BigInt(b))
}

export function negated(amount: Amount): Amount {
  if (typeof amount === 'number') return amount === 0 ? 0 : -amount
  return amountOf(-amount)
}
