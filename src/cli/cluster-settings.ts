/** Reads and formats the names and values of a cluster's settings as people type them, such as `quota-bytes 2G`. */
import { NitroError, nearestName, quotedIfNeeded } from '../../base/index.ts'
import { settingNames, settingRanges } from '../../execution/codec.ts'
import type { ClusterSettings } from '../api/index.ts'
import { bareSizeMin, bytesOf } from '../server/index.ts'
import { exactTime, millisecondsOf, shortSize } from './measures.ts'

export type SettingName = keyof ClusterSettings

interface Notation {
  /** Reads a value that has a unit. NaN for anything else. */
  readonly read: (text: string) => number
  readonly show: (value: number) => string
  readonly example: string
  /** A smaller number without a unit is refused, because the unit was probably forgotten. */
  readonly bareMin: number
}

const size: Notation = {
  read: bytesOf,
  show: shortSize,
  example: 'a size such as 500K, 64M or 2G',
  bareMin: bareSizeMin,
}
const time: Notation = {
  read: millisecondsOf,
  show: exactTime,
  example: 'a time such as 30m, 12h or 7d',
  bareMin: 60_000,
}
const count: Notation = { read: countOf, show: String, example: 'a whole number such as 5000, 100k or 2M', bareMin: 0 }

/** Reads `100k` and `2m` as thousands and millions. NaN for anything else. */
export function countOf(text: string): number {
  const [, number, unit] = /^(\d+(?:\.\d+)?)([km])$/.exec(text) ?? []
  return Number(`${number}e${unit === 'k' ? 3 : 6}`)
}

export const notations: Readonly<Record<SettingName, Notation>> = {
  quotaBytes: size,
  quotaKeys: count,
  historyRevisions: count,
  historyMs: time,
  historyBytes: size,
  valueBytes: size,
  moduleFuel: count,
  documentBytes: size,
  leaseKeys: count,
  transactionKeys: count,
  previousBytes: size,
}

/** The word for the value 0. */
export const unlimited = 'unlimited'

/** Names that etcd uses, or that are easy to guess but too different to count as misspelt. */
const otherNames: ReadonlyMap<string, string> = new Map([
  ['quota', 'quota-bytes'],
  ['quota-size', 'quota-bytes'],
  ['quota-backend-bytes', 'quota-bytes'],
  ['history-size', 'history-bytes'],
  ['history-time', 'history-ms'],
  ['max-request-bytes', 'value-bytes'],
  ['fuel', 'module-fuel'],
  ['document-size', 'document-bytes'],
])

/** Turns `quotaBytes` into `quota-bytes`. */
export function typedName(name: SettingName): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

/** Reads `quota-bytes`, also as `quotaBytes` or `QUOTA_BYTES`. Throws `InvalidArgument`. */
export function readSettingName(typed: string): SettingName {
  const letters = typed.replaceAll(/[-_]/g, '').toLowerCase()
  const found = settingNames.find((name) => name.toLowerCase() === letters)
  if (found !== undefined) return found
  const known = settingNames.map(typedName)
  const meant = otherNames.get(typed) ?? nearestName(typed.toLowerCase(), known)
  const advice = meant === undefined ? `known are ${known.join(', ')}` : `did you mean ${meant}?`
  throw new NitroError('InvalidArgument', `the cluster has no setting ${quotedIfNeeded(typed)}; ${advice}`)
}

/** Reads a value. A bare number is in the unit that the setting's name ends with. Throws `InvalidArgument`. */
export function readSettingValue(name: SettingName, typed: string): number {
  const value = readNumber(name, typed)
  const range = sizeRangeOf(name)
  if (range === undefined || (value >= range.least && value <= range.most)) return value
  throw new NitroError('InvalidArgument', `${typedName(name)} takes ${exampleOf(name)}, not ${JSON.stringify(typed)}`)
}

/** The cluster checks ranges too, but states them in bytes. */
function sizeRangeOf(name: SettingName): (typeof settingRanges)[SettingName] {
  return notations[name] === size ? settingRanges[name] : undefined
}

function exampleOf(name: SettingName): string {
  const range = sizeRangeOf(name)
  if (range === undefined) return notations[name].example
  return `a size from ${shortSize(range.least)} to ${shortSize(range.most)}`
}

function readNumber(name: SettingName, typed: string): number {
  const text = typed.trim().toLowerCase()
  if (text === unlimited) return 0
  const { read, bareMin } = notations[name]
  const example = exampleOf(name)
  const isBare = /^(?:\d+|[1-9]\d{0,2}(?:[,_]\d{3})+)$/.test(text)
  const value = isBare ? Number(text.replaceAll(/\D/g, '')) : read(text)
  if (isBare && value > 0 && value < bareMin) {
    throw new NitroError('InvalidArgument', `${value} needs a unit: ${typedName(name)} takes ${example}`)
  }
  // A tiny fraction must not be rounded to 0, which lifts the limit.
  if (Number.isSafeInteger(value) && (value > 0 || !/[1-9]/.test(text))) return value
  const lift = name in settingRanges ? '' : `"${unlimited}" lifts the limit, and `
  const advice = `${lift}"config cluster unset" restores the default`
  throw new NitroError(
    'InvalidArgument',
    `${typedName(name)} takes ${example}, not ${JSON.stringify(typed)}; ${advice}`,
  )
}
