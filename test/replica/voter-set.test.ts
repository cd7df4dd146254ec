import { expect, test, vi } from 'vitest'
import { hex, latin1 } from '../../base/index.ts'
import { encodeBlock, voteText } from '../../consensus/simplex/index.ts'
import type { Block, FinalBlock } from '../../consensus/simplex/index.ts'
import {
  foundingBytes,
  foundingConfiguration,
  operatorEntry,
  sortFounders,
} from '../../src/replica/members/configuration.ts'
import { signChange } from '../../src/proofs/signed-change.ts'
import { VoterSet } from '../../src/replica/simplex/voter-set.ts'
import type { VoterSetOptions } from '../../src/replica/simplex/voter-set.ts'
import { openEpochs } from '../../src/replica/simplex/epochs-file.ts'
import { MemoryFiles, nodeCrypto, nodeKeys } from '../../src/disk/index.ts'
import { smallFilesIn } from '../../src/replica/index.ts'

const pairOf = (seed: number): ReturnType<typeof nodeKeys.pair> => nodeKeys.pair(new Uint8Array(32).fill(seed))
const operator = pairOf(99)
const founderOf = (id: number) => ({
  name: `n${id}`,
  incarnation: new Uint8Array(16).fill(id),
  address: `n${id}:1`,
  keys: pairOf(id).publicKeys,
})
const founders = sortFounders([...[1, 2, 3, 4].map(founderOf), operatorEntry(operator.publicKeys.subarray(0, 32))])
const clusterId = nodeCrypto.sha256(foundingBytes(founders))

/** The first epoch ends with a fifth member. */
function endOfFirst(): FinalBlock {
  const change = signChange({ clusterId, epoch: 0, leaving: [], joining: [founderOf(5)] }, (text) =>
    operator.sign(text),
  )
  const place = { epoch: 0, view: 3, parentView: 1, parentHash: latin1(clusterId), index: 2, logTime: 0, wallTime: 0 }
  const block: Block = { ...place, batches: [], change }
  const hash = latin1(nodeCrypto.sha256(encodeBlock(block)))
  const subject = { kind: 'finalize', epoch: 0, view: 3, hash } as const
  const votes = [1, 2, 3].map((signer) => {
    const vote = { ...subject, clock: 0, wall: 0 }
    return { ...vote, signer, signature: pairOf(signer).sign(voteText(clusterId, vote)) }
  })
  return { block, hash, certificate: { ...subject, votes }, tail: [] }
}

test('a member that finds the end of an epoch while a peer proves it writes both, one after the other', async () => {
  const files = new MemoryFiles()
  await files.makeDirectory('data')
  const verify = (keys: Uint8Array, text: Uint8Array, signature: Uint8Array): boolean =>
    nodeKeys.verify(keys, text, signature)
  const ports = { files, crypto: nodeCrypto }
  const failed = vi.fn<(error: unknown) => void>()
  const electorate = new VoterSet(foundingConfiguration(clusterId, founders), {
    selfId: 1,
    file: smallFilesIn(files, 'data').epochs,
    founders,
    verify,
    ports,
    peers: { adoptTable: () => undefined },
    events: { configured: () => undefined, failed },
  } as unknown as VoterSetOptions)
  await electorate.open()
  const end = endOfFirst()
  const known = await openEpochs(smallFilesIn(files, 'data').epochs, founders, { crypto: nodeCrypto, verify })
  known.learn(end)
  electorate.reader(2).proof(known.proof)
  await electorate.prove(end)
  expect(failed).not.toHaveBeenCalled()
  expect(electorate.isProven(end)).toBe(true)
  const again = await openEpochs(smallFilesIn(files, 'data').epochs, undefined, { crypto: nodeCrypto, verify })
  expect(hex(again.proof)).toBe(hex(known.proof))
})
