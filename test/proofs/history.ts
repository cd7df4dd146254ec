/** Makes member histories without a cluster. A member's keys derive from its id, and an operator's from its number. */
import { latin1 } from '../../base/index.ts'
import { voteText } from '../../consensus/simplex/index.ts'
import type { Block, Vote } from '../../consensus/simplex/index.ts'
import type { BlockProof } from '../../src/proofs/block-proof.ts'
import { Epochs } from '../../src/proofs/epochs.ts'
import type { EpochsPorts } from '../../src/proofs/epochs.ts'
import { operatorEntry } from '../../src/proofs/member-table.ts'
import { changeText, withSignatures } from '../../src/proofs/signed-change.ts'
import type { Change } from '../../src/proofs/signed-change.ts'
import { nodeCrypto, nodeKeys } from '../../src/disk/index.ts'

export const ports: EpochsPorts = { crypto: nodeCrypto, verify: (...args) => nodeKeys.verify(...args) }

export const pairOf = (seed: number) => nodeKeys.pair(new Uint8Array(32).fill(seed))

export const member = (id: number) => ({
  name: `n${id}`,
  incarnation: new Uint8Array(16).fill(id),
  address: `n${id}:1`,
  keys: pairOf(id).publicKeys,
})

/** Operator 0 founds the cluster. */
export const operator = (number: number) => ({ name: `o${number}`, key: pairOf(100 + number).publicKeys.slice(0, 32) })

export const signAs = (number: number) => (text: Uint8Array) => pairOf(100 + number).sign(text)

export const founded = (ids = [1, 2, 3, 4]): Epochs =>
  Epochs.found([...ids.map(member), operatorEntry(operator(0).key)], ports)

/** A change of version 2 that ends the newest epoch, with the signatures of these operators. */
export function signed(epochs: Epochs, change: Partial<Change>, by: readonly number[]): Uint8Array {
  const text = changeText({ clusterId: epochs.clusterId, epoch: epochs.newest, leaving: [], joining: [], ...change })
  return withSignatures(
    text,
    by.map((number) => ({ key: operator(number).key, signature: signAs(number)(text) })),
  )
}

/** The block with a change, finalized by these members. */
export function endOf(epochs: Epochs, change: Uint8Array, voters = epochs.votersOf().toReversed()): BlockProof {
  const { clusterId, newest: epoch } = epochs
  const place = { epoch, view: 3, parentView: 1, parentHash: latin1(clusterId), index: 2, logTime: 0, wallTime: 0 }
  const block: Block = { ...place, batches: [], change }
  return { block, certificate: certificateOf(epochs, block, voters), tail: [] }
}

/** The votes of these members for a block. */
export function certificateOf(
  epochs: Epochs,
  block: Block,
  voters = epochs.votersOf(),
  kind: Vote['kind'] = 'finalize',
): BlockProof['certificate'] {
  const subject = { kind, epoch: block.epoch, view: block.view, hash: epochs.hashOf(block) }
  const votes = voters.map((signer) => {
    const vote = { ...subject, clock: 0, wall: 0 }
    return { ...vote, signer, signature: pairOf(signer).sign(voteText(epochs.clusterId, vote)) }
  })
  return { ...subject, votes }
}

/** A cluster whose founder has made operators 0 to `count` - 1 its operators. */
export function withOperators(count: number): Epochs {
  const epochs = founded()
  const all = Array.from({ length: count }, (_, at) => at)
  epochs.learn(endOf(epochs, signed(epochs, { operators: all.map(operator) }, all)))
  return epochs
}
