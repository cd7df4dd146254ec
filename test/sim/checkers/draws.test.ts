import { beforeEach, describe, expect, test } from 'vitest'
import { concatBytes, emptyBytes, hex, utf8 } from '../../../base/index.ts'
import type { Ceremony, Machine, Round } from '../../../execution/index.ts'
import { noCeremony } from '../../../execution/draws/ceremony.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import { DrawLog, thresholdFor } from '../../simulator/checkers/draws/log.ts'
import { fewAreNotEnough, honestDealersStay } from '../../simulator/checkers/draws/rounds.ts'
import { NoPartBeforeCommit, SecretsAreErased } from '../../simulator/checkers/draws/secrets.ts'
import { KeyStays, OneValue, drawError } from '../../simulator/workloads/draws/result-checkers.ts'
import { ShareInspector } from '../../simulator/workloads/draws/share-inspector.ts'
import { signatureOf, simulatedSharing } from '../../../src/testing/ports/secret-sharing.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'
import { seedOf } from '../../compliance/sharing.ts'
import { entry, uncounted } from './fixtures.ts'

let found: string[] = []
const report = (what: string): void => void found.push(what)
beforeEach(() => void (found = []))

async function commitmentsOf(seed: number, threshold = 1): Promise<Uint8Array> {
  const task = { seed: seedOf(seed), share: undefined, threshold, count: 1, context: emptyBytes }
  return (await simulatedSharing().deal(task)).commitments
}

const [key, otherKey] = [await commitmentsOf(1), await commitmentsOf(2)]

function sharedIn(round: number, commitments: Uint8Array, members = [1, 2, 3]): Ceremony {
  return { ...noCeremony, rounds: round, shared: { round, key: 1, members, holders: members, commitments } }
}

function roundOf(phase: Round['phase'], dealers: readonly number[], parts: Partial<Round> = {}): Ceremony {
  const dealings = dealers.map((by) => ({ by, commitments: emptyBytes, proof: emptyBytes, sealed: [] }))
  const nothing = { entries: [], verdicts: [], accusations: [], revealed: [], held: [] }
  return { ...noCeremony, rounds: 1, round: { ...nothing, phase, isNew: true, members: [1, 2, 3], dealings, ...parts } }
}

function drawOf(name: string, under = key): { value: Uint8Array; proof: Uint8Array } {
  const signature = signatureOf(under, utf8(name))
  return { value: nodeCrypto.sha256(signature), proof: concatBytes([signature, under]) }
}

test('one value for a name: a second value or proof is reported', () => {
  const values = new OneValue(report)
  for (const by of ['n1', 'n2']) for (const name of ['a', 'b']) values.got(by, name, drawOf(name), 1)
  expect(found).toEqual([])
  values.got('n3', 'a', drawOf('a', otherKey), 2)
  values.got('n3', 'b', { ...drawOf('b'), proof: emptyBytes }, 2)
  expect(found.map((what) => what.slice(0, 4))).toEqual(['a is', 'b is'])
})

test('draws are true: the key, the signature and the value must all be right', () => {
  const keys = [hex(key)]
  expect(drawError('a', drawOf('a'), keys)).toBeUndefined()
  expect(drawError('a', drawOf('a', otherKey), keys)).toMatch(/key that the log never had/)
  expect(drawError('a', drawOf('b'), keys)).toMatch(/false signature/)
  expect(drawError('a', { ...drawOf('a'), value: drawOf('b').value }, keys)).toMatch(/not the hash/)
})

describe('the key stays', () => {
  test('from dealing to dealing, until somebody asks for a new one', () => {
    const stays = new KeyStays(report)
    for (const ceremony of [noCeremony, sharedIn(1, key), sharedIn(2, key)]) stays.changed(ceremony)
    stays.renews()
    stays.changed(sharedIn(3, otherKey))
    stays.got('early', hex(key), 1)
    stays.got('late', hex(otherKey), 2)
    expect(found).toEqual([])
  })

  test('so a key that comes or goes unasked is reported, and an answer with an old one', () => {
    const stays = new KeyStays(report)
    for (const ceremony of [sharedIn(1, key), sharedIn(2, otherKey), noCeremony]) stays.changed(ceremony)
    stays.got('late', hex(key), 2)
    expect(found.join()).toMatch(/nobody asked for.*is gone.*not the present one/)
  })
})

test('no part before the commit: a name counts once some node has applied it, also if that node forgets it', () => {
  const log = new DrawLog()
  const parts = new NoPartBeforeCommit(log, report)
  const having = (...names: string[]): Machine =>
    ({ draws: { version: 0, has: (name: string) => names.includes(name) } }) as unknown as Machine
  log.applied('n1', entry(1, 1), having('a'))
  parts.signs('n2', ['a'])
  log.loaded('n1', having())
  parts.signs('n2', ['a', 'b'])
  expect(found).toEqual(['n2 signs b, which is not in the log'])
})

test('too few know nothing: a sharing or a new key needs as many members as the design says', async () => {
  expect([1, 2, 3, 4, 5, 6, 7].map(thresholdFor)).toEqual([1, 2, 2, 2, 3, 3, 4])
  const check = fewAreNotEnough(report)
  const ofTwo = await commitmentsOf(1, 2)
  for (const good of [sharedIn(1, ofTwo), sharedIn(1, key, [1]), roundOf('hold', [1, 3])]) check(undefined, good)
  expect(found).toEqual([])
  for (const bad of [sharedIn(1, key), sharedIn(1, ofTwo, [1, 2, 3, 4, 5]), roundOf('hold', [3])]) check(undefined, bad)
  expect(found.map((what) => /\d of \d/.exec(what)?.[0])).toEqual(['1 of 3', '2 of 5', '1 of 3'])
})

test('old secrets are erased: any file with a secret other than the present share is reported', () => {
  const erased = new SecretsAreErased(report)
  const [old, present] = [seedOf(1), seedOf(2)]
  for (const secret of [old, present]) erased.had('n1', secret)
  const files = new Map([['shares', concatBytes([utf8('head'), present])]])
  erased.search('n1', files, present)
  expect(found).toEqual([])
  erased.search('n1', files, undefined)
  erased.search('n1', files.set('shares.tmp', concatBytes([utf8('head'), old])), present)
  expect(found).toEqual(['n1 has an old share or seed in shares', 'n1 has an old share or seed in shares.tmp'])
})

describe('honest dealers stay, where member 3 cheats', () => {
  const check = honestDealersStay({ cheaters: new Set(['n3']), nameOf: (id) => `n${id}` }, report, uncounted)
  const all = [1, 2, 3]
  const verdicts = [1, 2].map((by) => ({ by, good: [1, 2] }))
  const accusations = [{ dealer: 1, accusers: [3] }]
  const revealed = [{ by: 1, shares: [] }]

  test('the cheater may be dropped, a silent dealer, one that too few have judged, and one that is not needed', () => {
    check(roundOf('judge', all), roundOf('hold', [1, 2], { verdicts }))
    check(roundOf('reveal', all), roundOf('hold', [2, 3], { verdicts, accusations }))
    check(roundOf('judge', all), roundOf('hold', [2, 3], { verdicts: verdicts.slice(1) }))
    check(roundOf('judge', all), roundOf('hold', [2, 3], { verdicts, isNew: false }))
    expect(found).toEqual([])
  })

  test('a dealer that is dropped unheard, or although it has answered, is reported', () => {
    check(roundOf('judge', all), roundOf('hold', [2, 3], { verdicts, accusations }))
    check(roundOf('reveal', all), roundOf('rejudge', [2, 3], { accusations, revealed }))
    check(roundOf('rejudge', all), roundOf('hold', [2, 3], { verdicts, accusations, revealed }))
    expect(found).toEqual(Array.from({ length: 3 }, () => 'in round 1 the honest dealer n1 is dropped'))
  })

  test('an accusation by an honest member is reported, since it makes a share public', () => {
    check(roundOf('judge', all), roundOf('judge', all, { verdicts: [{ by: 2, good: [2, 3] }] }))
    expect(found).toEqual(['in round 1 the honest dealer n1 is accused by n2, which is honest too'])
  })
})

test('draws come: only damage that leaves fewer than a threshold of shares excuses a lost key', async () => {
  const three = cluster(3, { seed: 1 })
  const disks = new ShareInspector(three, 0)
  three.startAll()
  await three.until(() => three.converged(), 10_000)
  await three.answer(three.node('n1')!.draws.key())
  await three.run(500)
  const isShares = (path: string): boolean => path.endsWith('/shares')
  three.damageFile('n1', 'rot', isShares)
  expect(disks.isKeyLost).toBe(false)
  three.watched.draws.log.harmed.clear()
  three.member('n2').disk.damageFile('rot', three.random, isShares)
  expect(disks.isKeyLost).toBe(false)
  three.checkers.damaged('n1')
  expect(disks.isKeyLost).toBe(true)
})

test('old secrets are erased: a disk is searched only once it has had room for a while', async () => {
  const one = cluster(1, { seed: 1 })
  new ShareInspector(one, 0).watch()
  one.startAll()
  await one.until(() => one.converged(), 10_000)
  await one.answer(one.node('n1')!.draws.key())
  const searches = () => one.coverage.count('draw: disk searched for old secrets')
  const before = searches()
  for (let step = 0; step < 10; step++) {
    one.member('n1').disk.exhaustedMs = one.time.nowMs
    await one.run(500)
  }
  expect(searches()).toBe(before)
  await one.run(2_000)
  expect(searches()).toBe(before + 1)
})
