/** Reads and validates the parameters of administrative calls. Invalid ones cause `InvalidArgument`. */
import { NitroError } from '../../../base/index.ts'
import { parseAddress } from '../../../net/index.ts'
import { isMemberName } from '../../replica/index.ts'
import type { CallParams } from '../../wire/index.ts'

export function text(params: CallParams, name: string): string {
  const value = params[name]
  if (typeof value !== 'string' || value === '') throw new NitroError('InvalidArgument', `${name} is missing`)
  return value
}

export function count(params: CallParams, name: string): number | undefined {
  const value = params[name]
  return typeof value === 'number' && value >= 0 ? value : undefined
}

export function wholeNumber(params: CallParams, name: string): number {
  const value = count(params, name)
  if (value !== undefined && Number.isSafeInteger(value)) return value
  throw new NitroError('InvalidArgument', `${name} must be a whole number`)
}

export function optionalText(params: CallParams, name: string): string | undefined {
  const value = params[name]
  return typeof value === 'string' && value !== '' ? value : undefined
}

export function targetOf(params: CallParams): 'learner' | 'voter' {
  return optionalText(params, 'target') === 'learner' ? 'learner' : 'voter'
}

/** Checks a name that is about to enter the member table, where it stays on every node. */
export function newName(params: CallParams): string {
  const name = text(params, 'name')
  if (!isMemberName(name)) throw new NitroError('InvalidArgument', `name: ${JSON.stringify(name)} is not a member name`)
  return name
}

export function newAddress(params: CallParams): string {
  const address = text(params, 'address')
  parseAddress(address)
  return address
}

export function movedTo(params: CallParams): string | undefined {
  return optionalText(params, 'address') === undefined ? undefined : newAddress(params)
}
