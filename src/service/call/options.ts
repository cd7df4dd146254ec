/** The names of the options of calls: a mistyped one would count for nothing, and nobody would notice. */
import { NitroError } from '../../../base/index.ts'
import type { CallOptions } from '../api.ts'

const names: Readonly<Record<keyof CallOptions, true>> = {
  signal: true,
  timeoutMs: true,
  headers: true,
  contentType: true,
  idempotent: true,
  idempotencyKey: true,
  wait: true,
  detached: true,
  address: true,
  where: true,
  balance: true,
}

/** Throws `InvalidArgument`. */
export function checkNames(options: CallOptions): void {
  for (const name in options) {
    if (Object.hasOwn(names, name)) continue
    const known = Object.keys(names).join(', ')
    throw new NitroError('InvalidArgument', `${name}: calls have no such option; known are ${known}`)
  }
}
