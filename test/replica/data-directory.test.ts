/** Opening a data directory, on an in-memory disk: each row of the table in `src/replica/data/data-directory.ts`. */
import { beforeEach, describe, expect, test } from 'vitest'
import {
  ByteWriter,
  NitroError,
  checksum32,
  concatBytes,
  isNitroError,
  silentLogger,
  silentMetrics,
} from '../../base/index.ts'
import { EntryBuilder } from '../../execution/index.ts'
import type { MemberData } from '../../src/replica/data/member-data.ts'
import { resolveOptions } from '../../src/replica/ports/options.ts'
import type { ReplicaPorts } from '../../src/replica/ports/ports.ts'
import { DataDirectory } from '../../src/replica/data/data-directory.ts'
import { MemoryFiles, MemoryKvFactory, nodeCrypto, writeIdentity } from '../../src/disk/index.ts'
import { seededRandom } from '../net/schedulers.ts'
import { resolveMemberOptions } from '../../src/replica/ports/option-table.ts'
import { ManualClock, founded, founders, putCommand } from './support.ts'

let files: MemoryFiles
let ports: ReplicaPorts
const defaults = resolveMemberOptions({}, false)
const options = resolveOptions({
  ...defaults,
  name: 'n1',
  dataDir: 'data',
  address: 'n1:1',
  sizes: { logSegmentBytes: 4096 },
})

beforeEach(() => {
  files = new MemoryFiles()
  const time = new ManualClock()
  ports = {
    files,
    kv: new MemoryKvFactory(files),
    crypto: nodeCrypto,
    clock: time,
    scheduler: time,
    random: seededRandom(1),
    logger: silentLogger,
    metrics: silentMetrics,
  } as unknown as ReplicaPorts
})

const open = (): Promise<DataDirectory> => DataDirectory.open(options, ports)

/** A member of a cluster of three with `count` applied and flushed puts, closed again. */
async function member(count = 3): Promise<void> {
  const vault = await open()
  const list = founders(3).map((one, at) => (at === 0 ? { ...one, incarnation: vault.identity.incarnation } : one))
  await vault.saveIntent(list)
  const parts = await vault.form(list)
  const data = Array.from({ length: count }, (_, at) => entryOf(at + 2))
  await parts.log.write({ entries: data, hardState: { term: 1, vote: 2, commit: count + 1 } })
  await flush(parts)
  await close(vault, parts)
}

function entryOf(index: number) {
  const builder = new EntryBuilder()
  builder.add(putCommand(`k${index}`))
  return { index, term: 1, type: 'normal' as const, data: builder.finish(index, 0) }
}

async function flush({ machine, state, log }: MemberData): Promise<void> {
  if (machine === undefined) throw new Error('no machine')
  const [from, last] = [machine.appliedIndex + 1, log.lastIndex()]
  const entries = from > last ? [] : log.entries(from, last + 1, Number.MAX_SAFE_INTEGER)
  if (typeof entries === 'string') throw new Error(entries)
  for (const { index, term, data } of entries) {
    machine.startEntry(index, term, data)
    while (machine.step(() => undefined));
    machine.finishEntry()
  }
  const sealed = machine.seal()
  if (sealed === undefined) return
  await state.write(sealed.changes)
  machine.flushed(sealed)
}

async function close(vault: DataDirectory, parts: MemberData): Promise<void> {
  await parts.state.close()
  await parts.log.close()
  await vault.close(false)
}

async function openMember(): Promise<{ vault: DataDirectory; parts: MemberData }> {
  const vault = await open()
  return { vault, parts: await vault.openMember() }
}

const codeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'none',
    (error: unknown) => (isNitroError(error) ? error.code : String(error)),
  )

/** Corrupts one byte in the middle of a file. */
async function damage(path: string): Promise<void> {
  const file = await files.open(path)
  const bytes = (await files.readFile(path)) as Uint8Array
  const at = Math.floor(bytes.length / 2)
  await file.write(at, Uint8Array.of((bytes[at] as number) ^ 0xff))
  await file.sync()
  await file.close()
}

describe('the keys of a member', () => {
  /** Creates a member whose founding list names its keys, runs `harm`, and returns the outcome of reopening it. */
  async function reopened(count: number, harm: (keys: Uint8Array) => Promise<void>): Promise<string> {
    const vault = await open()
    const own = { incarnation: vault.identity.incarnation, keys: vault.keys.pair.publicKeys }
    const list = founders(count).map((one, at) => ({ ...one, keys: new Uint8Array(64), ...(at === 0 ? own : {}) }))
    await vault.saveIntent(list)
    await close(vault, await vault.form(list))
    await harm((await files.readFile('data/keys')) as Uint8Array)
    try {
      const next = await open()
      await close(next, await next.openMember())
      return next.keys.pair.publicKeys.join() === own.keys.join() ? 'the same' : 'others'
    } catch (error) {
      return isNitroError(error) ? `${error.code}: ${error.message}` : String(error)
    }
  }
  const write = async (bytes: Uint8Array): Promise<void> => {
    await files.remove('data/keys')
    await (await files.open('data/keys', { create: true })).write(0, bytes)
  }

  test('stay the same from start to start', async () => {
    expect(await reopened(3, () => Promise.resolve())).toBe('the same')
  })

  test.each([
    ['lost', () => files.remove('data/keys')],
    ['damaged', (keys: Uint8Array) => write(keys.with(9, (keys[9] as number) ^ 1))],
    ['cut off', (keys: Uint8Array) => write(keys.subarray(0, 20))],
  ])('when %s, are a lost identity, with the line that replaces the member', async (_how, harm) => {
    expect(await reopened(3, harm)).toMatch(/^IdentityLost: the file keys .*`nitrostate member replace n1`/)
  })

  test('can be made anew by a member alone', async () => {
    expect(await reopened(1, () => files.remove('data/keys'))).toBe('others')
  })

  test('of a later format are refused', async () => {
    const later = async (keys: Uint8Array): Promise<void> => {
      const body = keys.slice(0, -4).with(4, 9)
      const sum = new ByteWriter()
      sum.u32(checksum32(body))
      await write(concatBytes([body, sum.take()]))
    }
    expect(await reopened(3, later)).toBe('UnsupportedFormat: the file keys has format 9')
  })
})

describe('a directory with nothing in it', () => {
  test('gets an identity of its own, once', async () => {
    const first = await open()
    expect(first.identity).toMatchObject({ name: 'n1', stage: 'new', raftId: undefined, clusterId: undefined })
    await first.close(true)
    const again = await open()
    expect(again.identity).toEqual(first.identity)
    await again.close(true)
  })

  test('belongs to its first name', async () => {
    await (await open()).close(true)
    expect(await codeOf(DataDirectory.open({ ...options, name: 'n2' }, ports))).toBe('InvalidArgument')
  })

  test('lets one process in at a time', async () => {
    const vault = await open()
    expect(await codeOf(open())).toBe('DirectoryLocked')
    await vault.close(true)
  })
})

describe('forming', () => {
  test('puts the founding list in force at index 1, with the cluster id it hashes to', async () => {
    await member(0)
    const { vault, parts } = await openMember()
    expect(vault.identity).toMatchObject({ stage: 'member', raftId: 1 })
    expect(parts.position.configuration.confState.voters).toEqual([1, 2, 3])
    expect(parts.position.configuration.clusterId).toEqual(vault.identity.clusterId)
    expect([parts.machine?.appliedIndex, parts.log.firstIndex(), parts.log.lastIndex()]).toEqual([1, 2, 1])
    expect(parts.log.hardState).toEqual({ term: 1, vote: 2, commit: 1 })
    await close(vault, parts)
  })

  test('that was cut short leaves nothing that counts', async () => {
    const vault = await open()
    const list = founders(3).map((one, at) => (at === 0 ? { ...one, incarnation: vault.identity.incarnation } : one))
    await vault.saveIntent(list)
    let parts = await vault.form(list)
    await close(vault, parts)
    await writeIdentity(files, 'data', { ...vault.identity, stage: 'intent', raftId: undefined, clusterId: undefined })
    const again = await open()
    expect(again.identity).toMatchObject({ stage: 'intent', bootstrap: list })
    parts = await again.form(list)
    expect(parts.machine?.appliedIndex).toBe(1)
    await close(again, parts)
  })

  test('an admitted member has nothing yet, and no vote, but knows whom to ask', async () => {
    const vault = await open()
    await vault.saveJoining()
    const admitted = await vault.admit(founded(3), 7)
    expect(admitted.machine?.appliedIndex).toBe(0)
    expect(admitted.position.configuration.confState.voters).toEqual([])
    await close(vault, admitted)
    const { vault: later, parts } = await openMember()
    expect([later.identity.raftId, parts.position.index]).toEqual([7, 0])
    expect(parts.position.configuration.members.length).toBe(3)
    expect(parts.position.configuration.confState.voters).toEqual([])
    await close(later, parts)
  })
})

describe('a member', () => {
  test('comes back with what it had', async () => {
    await member(5)
    const { vault, parts } = await openMember()
    expect(parts.machine?.keyCount).toBe(5)
    expect([parts.position.index, parts.log.lastIndex(), parts.log.hardState.vote]).toEqual([6, 6, 2])
    await close(vault, parts)
  })

  test.each(['log', 'state', 'membership'])('whose identity is gone beside its %s never comes back', async (left) => {
    await member()
    for (const name of ['identity', 'log', 'state', 'membership']) if (name !== left) await files.remove(`data/${name}`)
    expect(await codeOf(open())).toBe('IdentityLost')
  })

  test('whose identity is damaged never comes back', async () => {
    await member()
    await damage('data/identity')
    expect(await codeOf(open())).toBe('IdentityLost')
  })

  test('whose log is gone, or whose log or witness is damaged, never votes again', async () => {
    await member()
    const names = await files.list('data/log')
    expect(names.length).toBeGreaterThan(1)
    for (const name of names) await files.remove(`data/log/${name}`)
    const vault = await open()
    expect(await codeOf(vault.openMember())).toBe('LogDamaged')
    await vault.close(true)
  })

  test('whose whole log folder is gone never votes again', async () => {
    await member()
    await files.remove('data/log')
    const vault = await open()
    expect(await codeOf(vault.openMember())).toBe('LogDamaged')
    await vault.close(true)
  })

  test('whose state is gone rebuilds it from a log that was never cut', async () => {
    await member(4)
    await files.remove('data/state')
    const { vault, parts } = await openMember()
    expect(parts.position).toMatchObject({ index: 1, term: 1 })
    expect(parts.machine?.appliedIndex).toBe(1)
    await flush(parts)
    expect(parts.machine?.keyCount).toBe(4)
    await close(vault, parts)
  })

  test('whose state is gone and whose log was cut has to fetch it, from the members it knew', async () => {
    await member(4)
    const first = await openMember()
    await first.parts.log.compact(4)
    await close(first.vault, first.parts)
    await files.remove('data/state')
    const { vault, parts } = await openMember()
    expect(parts.machine).toBeUndefined()
    expect(parts.position).toMatchObject({ index: 4, term: 1 })
    expect(parts.position.configuration.members.map(({ name }) => name)).toEqual(['n1', 'n2', 'n3'])
    expect(parts.log.hardState.vote).toBe(2)
    await close(vault, parts)
  })

  test('whose state and member table are gone can ask nobody', async () => {
    await member(4)
    const first = await openMember()
    await first.parts.log.compact(4)
    await close(first.vault, first.parts)
    await files.remove('data/state')
    await damage('data/membership')
    const vault = await open()
    expect(await codeOf(vault.openMember())).toBe('LogDamaged')
    await vault.close(true)
  })

  test('whose member table alone is damaged does not mind', async () => {
    await member(4)
    await damage('data/membership')
    const { vault, parts } = await openMember()
    expect(parts.machine?.keyCount).toBe(4)
    await close(vault, parts)
  })

  test('whose last starts died while it opened the state fetches it, and keeps its own meanwhile', async () => {
    await member(4)
    const dies = (point: string): void => {
      if (point === 'state:after-marker') throw new Error('no power')
    }
    for (let times = 0; times < 3; times++) {
      const vault = await DataDirectory.open(options, { ...ports, hooks: dies })
      await expect(vault.openMember()).rejects.toThrow('no power')
      files.crash()
    }
    const { vault, parts } = await openMember()
    expect(parts.machine).toBeUndefined()
    await close(vault, parts)
    const next = await openMember()
    expect(next.parts.machine?.appliedIndex).toBe(5)
    await close(next.vault, next.parts)
  })

  test.each([
    ['its vote stays', 1, { term: 1, vote: 2, commit: 20 }],
    ['of a later term, in which it has not voted', 2, { term: 2, vote: 0, commit: 20 }],
  ])(
    'whose state is ahead of its log crashed within a snapshot: the log goes on after it, %s',
    async (_case, term, hardState) => {
      await member(4)
      const { vault, parts } = await openMember()
      for (let index = 6; index <= 20; index++) parts.machine?.skipEntry(index, term)
      await flush(parts)
      await close(vault, parts)
      const later = await openMember()
      expect(later.parts.position).toMatchObject({ index: 20, term })
      expect([later.parts.log.firstIndex(), later.parts.log.lastIndex(), later.parts.log.term(20)]).toEqual([
        21,
        20,
        term,
      ])
      expect(later.parts.log.hardState).toEqual(hardState)
      await close(later.vault, later.parts)
    },
  )

  describe('whose log ends in entries that were never committed', () => {
    /** Entries 2 to 5 are committed, 6 to 8 are not: others may have different ones there. */
    async function withTail(): Promise<{ vault: DataDirectory; parts: MemberData }> {
      await member(4)
      const opened = await openMember()
      await opened.parts.log.write({ entries: [6, 7, 8].map(entryOf) })
      return opened
    }

    test("does not take them for the cluster's when it has lost a state that was further", async () => {
      const { vault, parts } = await withTail()
      vault.membership.remember({ index: 20, term: 2, configuration: founded(3) })
      await parts.log.compact(4)
      await close(vault, parts)
      await files.remove('data/state')
      const later = await openMember()
      expect([later.parts.machine, later.parts.position.index, later.parts.log.lastIndex()]).toEqual([undefined, 5, 8])
      await close(later.vault, later.parts)
    })

    test('goes on after the state when that has others in their place', async () => {
      const { vault, parts } = await withTail()
      for (let index = 6; index <= 7; index++) parts.machine?.skipEntry(index, 2)
      const sealed = parts.machine?.seal()
      if (sealed !== undefined) await parts.state.write(sealed.changes)
      await close(vault, parts)
      const later = await openMember()
      expect(later.parts.position).toMatchObject({ index: 7, term: 2 })
      expect([later.parts.log.firstIndex(), later.parts.log.lastIndex(), later.parts.log.term(7)]).toEqual([8, 7, 2])
      await close(later.vault, later.parts)
    })
  })

  test('keeps the newest member table it was given', async () => {
    await member(4)
    const first = await openMember()
    const copy = { index: 5, term: 1, configuration: founded(2) }
    first.vault.membership.remember({ ...copy, configuration: founded(1) })
    first.vault.membership.remember(copy)
    await first.parts.log.compact(4)
    await close(first.vault, first.parts)
    await files.remove('data/state')
    const { vault, parts } = await openMember()
    expect(parts.position.configuration.members.length).toBe(2)
    expect(parts.position.index).toBe(5)
    await close(vault, parts)
  })
})

describe('options', () => {
  const good = { ...defaults, name: 'n1', dataDir: 'data', address: 'n1:1' }
  const peers = { n1: 'a:1', n2: 'b:1' }

  test.each([
    ['name', { name: '' }],
    ['name', { name: '-n1' }],
    ['name', { name: 'n'.repeat(64) }],
    ['name', { name: 'n/1' }],
    ['join', { peers, join: ['c:1'] }],
    ['peers', { peers: { n1: 'a:1', 'n 2': 'b:1' } }],
    ['peers', { peers: { n2: 'b:1' } }],
    ['peers', { name: 'constructor', peers }],
    ['peers', { peers: { n1: 'a:1', n2: 'a:1' } }],
    ['tickMs', { timing: { tickMs: 0 } }],
    ['tickMs', { timing: { tickMs: Number.NaN } }],
    ['electionTicks', { timing: { electionTicks: 2 } }],
    ['electionTicks', { timing: { electionTicks: 3.5 } }],
    ['pendingMax', { sizes: { pendingMax: 0 } }],
    ['flushBytes', { sizes: { flushBytes: Number.NaN } }],
    ['logSegmentBytes', { sizes: { logSegmentBytes: 1000 } }],
    ['logSegmentBytes', { sizes: { logSegmentBytes: 512 } }],
  ])('a wrong %s is refused by name: %j', (option, part) => {
    try {
      resolveOptions({ ...good, ...part })
      expect.unreachable()
    } catch (error) {
      if (!isNitroError(error)) throw error
      expect([error.code, error.details['option']]).toEqual(['InvalidArgument', option])
    }
  })

  test('an address that is none is refused', () => {
    expect(() => resolveOptions({ ...good, peers: { n1: 'a' } })).toThrow(NitroError)
    expect(() => resolveOptions({ ...good, join: ['a:99999'] })).toThrow(NitroError)
  })

  test('alone it is its own peer; a joining node has none', () => {
    expect(resolveOptions(good)).toMatchObject({ peers: { n1: 'n1:1' }, join: [], target: 'voter' })
    expect(resolveOptions({ ...good, join: ['a:1'], learner: true })).toMatchObject({ peers: {}, target: 'learner' })
  })
})
