/**
 * Decides whether the operators of a BFT cluster have authorized a change. More than two thirds of them must sign, so any
 * two changes share an honest signer while less than a third are hostile. Each new operator signs too, which proves that
 * its key exists and that it has agreed.
 */
import { NitroError, concatBytes, equalBytes, hex } from '../../base/index.ts'
import { isMemberName } from './member-table.ts'
import { operatorKeyBytes } from './signed-change.ts'
import type { Operator, SignedChange } from './signed-change.ts'

/** `publicKeys` begins with the 32 bytes of an Ed25519 key. */
export type Verify = (publicKeys: Uint8Array, text: Uint8Array, signature: Uint8Array) => boolean

/** The name of the operator with whose key a cluster was founded. */
export const founderName = 'founder'
const operatorsMax = 32

/** The y coordinates of the points of small order, in all their encodings. Anybody can sign for such a key. */
const weakKeys: ReadonlySet<string> = new Set([
  '00'.repeat(32),
  `01${'00'.repeat(31)}`,
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05',
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a',
  ...['ec', 'ed', 'ee'].map((first) => `${first}${'ff'.repeat(30)}7f`),
])

/** How many of so many operators must sign. */
export function operatorsNeeded(count: number): number {
  return Math.floor((2 * count) / 3) + 1
}

/** An operator's key in the form of a member's keys. Nothing is encrypted to an operator, so the second key is zero. */
export function asPublicKeys(key: Uint8Array): Uint8Array {
  return concatBytes([key, new Uint8Array(operatorKeyBytes)])
}

export function hasKey(list: readonly { readonly key: Uint8Array }[], key: Uint8Array): boolean {
  return list.some((one) => equalBytes(one.key, key))
}

/** Who has signed a change of version 2, and who has not. The signatures are not verified. */
export interface Approval {
  readonly signed: readonly Operator[]
  readonly unsigned: readonly Operator[]
  /** How many of `unsigned` must still sign. */
  readonly lacking: number
  /** The new operators that have not signed. All of them must. */
  readonly unsignedNew: readonly Operator[]
  readonly isComplete: boolean
}

export function approvalOf(
  operators: readonly Operator[],
  { operators: next = [], signatures }: SignedChange,
): Approval {
  const signed = operators.filter(({ key }) => hasKey(signatures, key))
  const unsigned = operators.filter(({ key }) => !hasKey(signatures, key))
  const lacking = Math.max(0, operatorsNeeded(operators.length) - signed.length)
  const unsignedNew = next.filter(({ key }) => !hasKey(operators, key) && !hasKey(signatures, key))
  return { signed, unsigned, lacking, unsignedNew, isComplete: lacking === 0 && unsignedNew.length === 0 }
}

/** Says whose signatures a change lacks, such as `1 of ada, bob, and the new operator eve`. */
export function lackingText({ lacking, unsigned, unsignedNew }: Approval): string {
  const names = (list: readonly Operator[]): string => list.map(({ name }) => name).join(', ')
  const present = lacking === unsigned.length ? names(unsigned) : `${lacking} of ${names(unsigned)}`
  const added = `the new operator${unsignedNew.length === 1 ? '' : 's'} ${names(unsignedNew)}`
  return [...(lacking > 0 ? [present] : []), ...(unsignedNew.length > 0 ? [added] : [])].join(', and ')
}

/** Throws `PermissionDenied` unless these operators have authorized the change, and `InvalidArgument` for a bad new list. */
export function authorize(operators: readonly Operator[], change: SignedChange, verify: Verify): void {
  if (change.version === 1) return authorizeVersion1(operators, change, verify)
  if (change.operators !== undefined) checkOperators(change.operators)
  const approval = approvalOf(operators, change)
  if (!approval.isComplete) throw denied(`this change still needs the signatures of ${lackingText(approval)}`)
  checkSignatures(operators, change, verify)
}

function authorizeVersion1(operators: readonly Operator[], { signatures, text }: SignedChange, verify: Verify): void {
  const [only] = operators
  if (only === undefined || operators.length > 1) throw severalOperators(operators.length)
  if (signatures.some(({ signature }) => verify(asPublicKeys(only.key), text, signature))) return
  throw denied("this change of members is not signed with the key of the cluster's operator", 'operator')
}

/** Throws `PermissionDenied` unless each signature of a change of version 2 is valid, and of a present or new operator. */
export function checkSignatures(operators: readonly Operator[], change: SignedChange, verify: Verify): void {
  const signers = [...operators, ...(change.operators ?? [])]
  for (const { key, signature } of change.signatures) {
    const signer = signers.find((one) => equalBytes(one.key, key))
    if (signer === undefined) throw denied(`this change is signed with the key ${hex(key)}, which is no operator's`)
    if (!verify(asPublicKeys(key), change.text, signature))
      throw denied(`the signature of ${signer.name} does not match this change`)
  }
}

/** Throws `InvalidArgument` unless this can be a cluster's list of operators. */
export function checkOperators(list: readonly Operator[]): void {
  if (list.length === 0 || list.length > operatorsMax)
    throw invalid(`a cluster has 1 to ${operatorsMax} operators, not ${list.length}`)
  for (const [at, { key, name }] of list.entries()) {
    if (!isMemberName(name))
      throw invalid(`${JSON.stringify(name)} is not a name for an operator: use letters, digits, ".", "-" and "_"`)
    if (isWeak(key)) throw invalid(`anybody could sign with the key of ${name}`)
    const earlier = list.slice(0, at)
    if (earlier.some((one) => one.name === name)) throw invalid(`two operators are called ${name}`)
    const twin = earlier.find((one) => equalBytes(one.key, key))
    if (twin !== undefined) throw invalid(`${twin.name} and ${name} have the same key`)
  }
}

function isWeak(key: Uint8Array): boolean {
  const withoutSign = key.map((byte, at) => (at === operatorKeyBytes - 1 ? byte & 0x7f : byte))
  return weakKeys.has(hex(withoutSign))
}

/** The error for something that one key has signed, in a cluster with so many operators. */
export function severalOperators(count: number): NitroError {
  return denied(`this cluster has ${count} operators, of whom ${operatorsNeeded(count)} must sign`)
}

function denied(message: string, reason: 'operator' | 'operators' = 'operators'): NitroError {
  return new NitroError('PermissionDenied', message, { details: { reason } })
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
