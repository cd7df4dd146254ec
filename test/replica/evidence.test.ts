import { expect, test } from 'vitest'
import { silentLogger, silentMetrics } from '../../base/index.ts'
import type { Vote, VoteKind } from '../../consensus/simplex/index.ts'
import { Evidence } from '../../src/replica/simplex/evidence.ts'
import { MemoryFiles } from '../../src/disk/index.ts'
import { smallFilesIn } from '../../src/replica/index.ts'

const voteOf = (signer: number, kind: VoteKind, letter = 'a', view = 5, epoch = 0): Vote => {
  const hash = kind === 'nullify' ? '' : letter.repeat(32)
  return { kind, epoch, view, hash, clock: 0, wall: 0, signer, signature: new Uint8Array(64) }
}
const ofTwoBlocks = (signer: number, view = 5, epoch = 0): [Vote, Vote] => {
  return [voteOf(signer, 'notarize', 'a', view, epoch), voteOf(signer, 'notarize', 'b', view, epoch)]
}

/** A member that accepts every signature whose first byte is not 1. */
async function open(files = new MemoryFiles()) {
  await files.makeDirectory('data')
  const sent: { readonly to: number; readonly proof: Uint8Array }[] = []
  const forged: number[] = []
  const away = new Set<number>()
  const epochs = {
    newest: 0,
    isMember: (): boolean => true,
    nameOf: (member: number) => `n${member}`,
    hasSigned: ({ signature }: Vote) => signature[0] !== 1,
  }
  const accused: number[] = []
  const evidence = new Evidence({
    ports: { logger: silentLogger, metrics: { ...silentMetrics, set: (_, count) => void accused.push(count) } },
    file: smallFilesIn(files, 'data').evidence,
    epochs: () => epochs,
    send: (to, proof) => !away.has(to) && sent.push({ to, proof }) > 0,
    forged: (member) => forged.push(member),
  })
  await evidence.load()
  return { evidence, epochs, files, sent, forged, away, accused }
}

test('one proof for each member is kept, also on disk', async () => {
  const { evidence, files } = await open()
  evidence.suspect(...ofTwoBlocks(3))
  evidence.suspect(...ofTwoBlocks(3, 6))
  evidence.suspect(voteOf(4, 'nullify'), voteOf(4, 'finalize'))
  const found = [
    { member: 'n3', view: 5, votes: ['notarize', 'notarize'] },
    { member: 'n4', view: 5, votes: ['nullify', 'finalize'] },
  ]
  expect(evidence.found).toEqual(found)
  await evidence.idle()
  expect((await open(files)).evidence.found).toEqual(found)
})

test('a damaged file costs only what was in it', async () => {
  const { evidence, files } = await open()
  evidence.suspect(...ofTwoBlocks(3))
  await evidence.idle()
  const file = await files.open('data/evidence')
  await file.write(20, Uint8Array.of(99))
  await file.close()
  const again = await open(files)
  expect(again.evidence.found).toEqual([])
  again.evidence.suspect(...ofTwoBlocks(4))
  expect(again.evidence.found).toHaveLength(1)
})

test('a wrong signature accuses nobody of what it is under, but whoever has sent it', async () => {
  const { evidence, forged } = await open()
  const [one, other] = ofTwoBlocks(3)
  evidence.suspect(one, { ...other, signature: new Uint8Array(64).fill(1) })
  expect([evidence.found, forged]).toEqual([[], [3]])
})

test('each member is told each proof once, and again when its link was lost', async () => {
  const { away, evidence, sent } = await open()
  away.add(2)
  evidence.suspect(...ofTwoBlocks(3))
  for (let time = 0; time < 3; time++) evidence.sendTo([1, 2])
  expect(sent.map(({ to }) => to)).toEqual([1])
  away.clear()
  evidence.sendTo([1, 2])
  expect(sent.map(({ to }) => to)).toEqual([1, 2])
  evidence.linkLost(1)
  evidence.sendTo([1, 2])
  expect(sent.map(({ to }) => to)).toEqual([1, 2, 1])
})

test('what another member tells is believed only with two right signatures under votes that exclude each other', async () => {
  const { evidence: teller, sent } = await open()
  teller.suspect(...ofTwoBlocks(3))
  teller.sendTo([1])
  const proof = sent[0]?.proof as Uint8Array
  const { evidence, forged } = await open()
  expect(() => evidence.receive(2, proof.subarray(1))).toThrow(expect.objectContaining({ code: 'MalformedFrame' }))
  const wrong = proof.slice()
  wrong[wrong.length - 64] = 1
  evidence.receive(2, wrong)
  expect([forged, evidence.found]).toEqual([[2], []])
  const twice = proof.slice()
  twice.set(proof.subarray(0, proof.length / 2), proof.length / 2)
  expect(() => evidence.receive(2, twice)).toThrow(expect.objectContaining({ code: 'MalformedFrame' }))
  evidence.receive(2, proof)
  expect([forged, evidence.found.length]).toEqual([[2], 1])
})

test('who does not know the members of an epoch yet judges its proofs later, and blames nobody before', async () => {
  const { evidence: teller, sent } = await open()
  for (let signer = 3; signer < 23; signer++) teller.suspect(...ofTwoBlocks(signer, 5, 1))
  teller.sendTo([1])
  const { epochs, evidence, forged } = await open()
  const wrong = sent.map(({ proof }) => proof.slice())[19] as Uint8Array
  wrong[wrong.length - 64] = 1
  for (const { proof } of sent) evidence.receive(2, proof)
  evidence.receive(4, wrong)
  evidence.sendTo([])
  expect([forged, evidence.found]).toEqual([[], []])
  epochs.newest = 1
  evidence.sendTo([])
  // A member can make others store only a few proofs.
  expect([forged, evidence.found.length]).toEqual([[4], 16])
})

test('a member that has been removed no longer counts as accused', async () => {
  const { evidence, epochs, accused } = await open()
  evidence.suspect(...ofTwoBlocks(3))
  epochs.isMember = () => false
  evidence.sendTo([])
  expect(accused).toEqual([1, 0])
})
