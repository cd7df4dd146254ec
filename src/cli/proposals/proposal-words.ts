/** Says in plain words all that a proposal changes, and who has signed it. */
import { equalBytes, escapeText, hex } from '../../../base/index.ts'
import { approvalOf, fingerprintOf, hasKey, lackingText, operatorsNeeded } from '../../proofs/index.ts'
import type { Operator } from '../../proofs/index.ts'
import { nodeCrypto } from '../../disk/index.ts'
import type { CliContext } from '../context.ts'
import { printRecord, type OutputFormat } from '../output.ts'
import { orderWords } from './order-words.ts'
import { membersAfter } from './proposal.ts'
import type { Proposal } from './proposal.ts'

/** A digest of all that is signed, for comparing on the phone. Signatures do not change it. */
export function idOf({ change }: Proposal): string {
  return hex(nodeCrypto.sha256(change.text).subarray(0, 16))
}

/** Throws `UnsupportedFormat` if a part has no words. */
export function changesOf(proposal: Proposal): readonly string[] {
  const { fuel, newDrawKey, operators, orders = [] } = proposal.change
  const sentences = [
    ...memberChanges(proposal),
    ...(operators === undefined ? [] : operatorChanges(proposal.history.operators, operators)),
    ...(fuel === undefined ? [] : [fuelChange(fuel)]),
    ...(newDrawKey === true ? ['Discard the key of draws for good, and make a new one.'] : []),
    ...orders.map((order) => orderWords(order)),
  ]
  return sentences.length > 0 ? sentences : ['Change nothing, but make all other open proposals void.']
}

function memberChanges(proposal: Proposal): readonly string[] {
  const { joining, leaving, moving = [] } = proposal.change
  const node = ({ address, incarnation, keys }: (typeof joining)[number]): string =>
    `the node at ${addressText(address)} with the fingerprint ${fingerprintOf(nodeCrypto, keys)} (incarnation ${hex(incarnation)})`
  const sentences = [
    ...leaving.filter((name) => !joining.some((one) => one.name === name)).map((name) => `Remove the member ${name}.`),
    ...joining.map((one) =>
      leaving.includes(one.name)
        ? `Replace the member ${one.name} by ${node(one)}.`
        : `Add the member ${one.name}: ${node(one)}.`,
    ),
    ...moving.map(({ address, name }) => `Move the member ${name} to ${addressText(address)}.`),
  ]
  if (joining.length + leaving.length === 0) return sentences
  return [...sentences, `The members are then ${namesOf(membersAfter(proposal).members)}.`]
}

/** The proposal's author chooses this text, which must not pass for a part of the description. */
function addressText(address: string): string {
  return /^[\w.:[\]-]+$/.test(address) ? address : JSON.stringify(address)
}

function operatorChanges(before: readonly Operator[], after: readonly Operator[]): readonly string[] {
  const sentences = before
    .filter(({ key }) => !hasKey(after, key))
    .map(({ key, name }) => `Remove the operator ${name}, whose key is ${hex(key)}.`)
  for (const { key, name } of after) {
    const known = before.find((one) => equalBytes(one.key, key))
    if (known === undefined) sentences.push(`Add the operator ${name}, whose key is ${hex(key)}.`)
    else if (known.name !== name) sentences.push(`Rename the operator ${known.name} to ${name}.`)
  }
  const needed = operatorsNeeded(after.length)
  const risk = needed === after.length ? ' If one key is lost, nothing can be changed any more.' : ''
  return [...sentences, `The operators are then ${namesOf(after)}, and ${needed} of ${after.length} must sign.${risk}`]
}

function fuelChange(rate: number | null): string {
  if (rate === null) return "Limit each member's work by the default rate of fuel."
  return rate === 0
    ? "Lift the limit on each member's work."
    : `Limit each member's work to ${rate / 1e6}M fuel a second.`
}

/** Says who has signed, and who must still sign. */
export function progressOf({ change, history }: Proposal): string {
  const approval = approvalOf(history.operators, change)
  const signers = signersOf({ change, history })
  const signed = signers.length === 0 ? 'Nobody has signed yet.' : `Signed by ${namesOf(signers)}.`
  return `${signed} ${approval.isComplete ? 'It is ready to be submitted.' : `Still to sign: ${lackingText(approval)}.`}`
}

function signersOf({ change, history: { operators } }: Proposal): readonly Operator[] {
  const added = (change.operators ?? []).filter(({ key }) => !hasKey(operators, key))
  return [...operators, ...added].filter(({ key }) => hasKey(change.signatures, key))
}

/** All that is signed, as lines of text. */
export function describe(proposal: Proposal): string {
  const { change, history } = proposal
  return [
    `Proposal ${idOf(proposal)}`,
    `Cluster  ${hex(change.clusterId)}`,
    `It has the members ${namesOf(history.tableOf(change.epoch)?.members ?? [])} and the operators ${namesOf(history.operators)}.`,
    `The proposal is valid until the cluster's next signed change (epoch ${change.epoch}).`,
    '',
    ...changesOf(proposal).map((sentence) => `  ${sentence}`),
    '',
  ]
    .map((line) => escapeText(line))
    .join('\n')
}

export function printProposal(context: CliContext, output: OutputFormat, proposal: Proposal): Promise<void> {
  if (output === 'table') return context.stdout.write(`${describe(proposal)}\n${progressOf(proposal)}\n`)
  const { change, history } = proposal
  const row = {
    proposal: idOf(proposal),
    clusterId: hex(change.clusterId),
    epoch: change.epoch,
    changes: changesOf(proposal),
    signedBy: signersOf(proposal).map(({ name }) => name),
    isComplete: approvalOf(history.operators, change).isComplete,
  }
  return printRecord(context, output, row, 'proposal')
}

function namesOf(list: readonly { readonly name: string }[]): string {
  return list.map(({ name }) => name).join(', ')
}
