/** The choice of the newest point, from made-up archives whose clocks and keys vary. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { NitroError, fromHex, silentLogger } from '../../../base/index.ts'
import { Archive } from '../../../src/node/backups/archive/archive.ts'
import { chooseChain } from '../../../src/node/backups/archive/choice.ts'
import { fetchLatest } from '../../../src/node/backups/archive/selection.ts'
import { encodeChanges } from '../../../src/node/backups/changes-file.ts'
import { backupName, changesName, parseNames } from '../../../src/node/backups/names.ts'
import { SnapshotSender, nodeCrypto as crypto } from '../../../src/disk/index.ts'

/** A chain with so many files after its base; with none, a full backup. */
interface Step {
  readonly files: number
  /** Begins a cluster: from the last point, from the origin of the last cluster, or from nothing. */
  readonly cluster?: 'restored' | 'sibling' | 'unrelated'
  readonly hasOtherKey?: boolean
  readonly isCut?: boolean
}

/** Maps names to chunks, which are undefined under another key. Revisions follow the clock, as they do after a restore. */
async function archiveOf(steps: readonly Step[], seconds: readonly number[]) {
  const stored = new Map()
  let [clusterId, origin, index] = ['f'.repeat(64), undefined, 0]
  for (const [at, { files, cluster, hasOtherKey, isCut }] of steps.entries()) {
    if (cluster !== undefined) {
      origin = { restored: { clusterId, index }, sibling: origin }[cluster]
      clusterId = String(at).repeat(64)
      index = origin?.index ?? 0
    }
    const timeMs = (seconds[at] * 10 + at) * 1000
    const next = () => ({ index: ++index, term: 1, revision: timeMs + index, timeMs })
    const chain = files === 0 ? undefined : String(at).repeat(12)
    const name = backupName(clusterId.slice(0, 16), timeMs, true, chain)
    const base = next()
    const head = { ...base, clusterId: fromHex(clusterId), configuration: new Uint8Array(0) }
    const chunks = []
    for await (const chunk of new SnapshotSender({ crypto, head, view: { pages: () => [], close() {} } }).stream())
      chunks.push(chunk)
    stored.set(name, hasOtherKey ? undefined : chunks)
    for (let number = 0; number < files; number++) {
      const batches = number === 0 ? [] : [{ point: next(), bytes: 0 }]
      const encoded = [...encodeChanges(crypto, { chain, clusterId, origin, base, number, batches }, [])]
      if (isCut && number > 0 && number === files - 1) encoded.pop()
      stored.set(changesName(name, number, index, origin), hasOtherKey ? undefined : encoded)
    }
  }
  return stored
}

/** The number of the chosen step, or the refusal. */
async function choose(steps: readonly Step[], seconds: readonly number[], isListed: boolean) {
  const stored = await archiveOf(steps, seconds)
  const fetched = new Set(isListed ? [] : stored.keys())
  const files = {
    list: async () => [...fetched].toSorted((a, b) => (a < b ? -1 : 1)),
    remove: (path) => fetched.delete(path.slice(1)),
  }
  const archive = await Archive.open({ folder: '', files })
  archive.chunksOf = async function* (name) {
    if (stored.get(name) === undefined) throw new NitroError('InvalidArgument', 'it has another key')
    yield* stored.get(name)
  }
  const remote = {
    pages: () => [[...stored.keys()].toReversed()],
    fetch: async (names) => names.forEach((one) => fetched.add(one)),
  }
  const leftOut = isListed ? await fetchLatest(remote, archive, silentLogger) : []
  const chains = [...(await archive.chains('ends')), ...leftOut]
  try {
    return Number(chooseChain(chains, { skipsCutEnd: true }).chain.head.chain[0])
  } catch (error) {
    if (!(error instanceof NitroError)) throw error
    return error.message
  }
}

const chain = { files: 3 }
const full = { files: 0 }
const locked = { files: 3, hasOtherKey: true }
const restored = { cluster: 'restored' }

test.each([
  ['a former key', [locked, locked, chain], 2],
  [
    'ancestors with a former key',
    [{ ...locked, ...full }, locked, { ...locked, ...restored }, { ...chain, ...restored }],
    3,
  ],
  ['earlier full backups', [full, full, chain, { ...chain, ...restored }], 3],
  ['a late first base', [chain, { files: 1, ...restored }, { ...chain, cluster: 'sibling' }], 2],
  ['a later key', [chain, locked], /both private keys/],
  ['a successor with a later key', [chain, { ...locked, ...restored }], /both private keys/],
  ['a later full backup', [chain, full], /move those files away/],
  ['a full backup with another key', [chain, { ...locked, ...full }], /both private keys/],
  ['a full backup of an unknown cluster', [chain, { ...full, ...restored }], /no known ancestor/],
  ['an unrelated cluster with another key', [chain, { ...locked, cluster: 'unrelated' }], /more than one history/],
  [
    'two restores without changes',
    [chain, { files: 1, ...restored }, { files: 1, cluster: 'sibling' }],
    /more than one history/,
  ],
])('an archive with %s has one outcome, whether its clocks go forward or back', async (_, steps, outcome) => {
  const expected = typeof outcome === 'number' ? outcome : expect.stringMatching(outcome)
  const forward = [...steps.keys()]
  for (const seconds of [forward, forward.toReversed()])
    for (const isListed of [false, true]) expect(await choose(steps, seconds, isListed)).toEqual(expected)
})

test('the choice is the same under arbitrary clocks and with a list, and passes over no later changes', async () => {
  const rarely = fc.constantFrom(false, false, false, true)
  const cluster = fc.constantFrom(
    ...Array.from({ length: 8 }),
    'restored',
    'restored',
    'restored',
    'sibling',
    'unrelated',
  )
  const histories = fc.array(fc.record({ files: fc.nat(3), cluster, hasOtherKey: rarely, isCut: rarely }), {
    minLength: 1,
    maxLength: 7,
  })
  const clocks = fc.array(fc.nat(1e8), { minLength: 7, maxLength: 7 })
  await fc.assert(
    fc.property(histories, clocks, async (steps, seconds) => {
      const chosen = await choose(steps, [...steps.keys()], false)
      const expected = typeof chosen === 'number' ? chosen : expect.any(String)
      for (const isListed of [false, true]) expect(await choose(steps, seconds, isListed)).toEqual(expected)
      if (typeof chosen !== 'number') return
      const later = steps.slice(chosen + 1)
      expect(later[0]?.cluster === 'sibling' ? later.filter(({ files }) => files !== 1) : later).toEqual([])
    }),
    { seed: 1, numRuns: 200 },
  )
})

test('a malformed origin stays out of a name', () => {
  const name = changesName(backupName('a'.repeat(16), 0, false, 'b'.repeat(12)), 1, 7, { clusterId: '../x', index: 1 })
  expect(parseNames([name])).toMatchObject([{ number: 1, index: 7, origin: undefined }])
})
