/** Compliance suite for `DocumentStorage`. The cases use no test runner, because they also run in a browser. */
import { fromLatin1, isNitroError, latin1, utf8 } from '../../base/index.ts'
import type { ChangeList, DocumentStorage } from '../../src/documents/index.ts'

/** A process or tab that uses the storage. */
export interface StorageUser {
  readonly storage: DocumentStorage
  /** Ends the process without closing anything. */
  kill(): Promise<void>
}

export interface StorageFixture {
  /** Starts another process on the same storage location, which is initially empty. */
  begin(): Promise<StorageUser>
  /** Waits briefly so that other processes can make progress. */
  pause(): Promise<void>
}

export interface StorageCase {
  readonly name: string
  readonly run: (fixture: StorageFixture) => Promise<void>
}

function same(found: unknown, expected: unknown, what: string): void {
  const [left, right] = [JSON.stringify(found), JSON.stringify(expected)]
  if (left !== right) throw new Error(`${what}: ${left?.slice(0, 500)} instead of ${right?.slice(0, 500)}`)
}

const read = async (list: ChangeList): Promise<string[]> => (await list.items()).map((item) => latin1(item))

/** Polls until it has taken over `count` change lists. */
async function taken(
  fixture: StorageFixture,
  { storage }: StorageUser,
  name: string,
  count = 1,
): Promise<ChangeList[]> {
  const lists: ChangeList[] = []
  for (let tries = 0; lists.length < count && tries < 100; tries++) {
    if (tries > 0) await fixture.pause()
    lists.push(...(await storage.takeOver(name)))
  }
  same(lists.length, count, `lists of ${name}`)
  return lists
}

async function begun({ storage }: StorageUser, name: string, ...items: string[]): Promise<ChangeList> {
  const list = await storage.begin(name)
  for (const item of items) await list.append(fromLatin1(item))
  return list
}

async function codeOf(work: Promise<unknown>): Promise<string> {
  try {
    await work
    return 'none'
  } catch (error) {
    // An error from another browser frame has a different class.
    return isNitroError(error) ? error.code : String((error as { code?: unknown }).code)
  }
}

/** Names that file systems and databases could confuse, reject or truncate. */
const names = [
  ...[
    'a',
    'A',
    'a/b',
    'a/b/',
    'a\\b',
    '.',
    '..',
    '.a',
    'a.',
    'a~1',
    'a=',
    '%41',
    '%',
    ' ',
    'a ',
    '\0',
    'a\0',
    '\n',
    '\xff',
  ],
  ...[latin1(utf8('é')), latin1(utf8('e\u0301')), latin1(utf8('文档/七')), 'con', 'tmp'],
  ...['x'.repeat(4096), `${'x'.repeat(4095)}y`, 'X'.repeat(80), '/'.repeat(300), '\xff'.repeat(4096)],
]

export const storageCases: readonly StorageCase[] = [
  {
    name: 'shows the lists of a document to a process that does not hold them',
    async run(fixture) {
      const [ann, ben] = [await fixture.begin(), await fixture.begin()]
      await begun(ann, 'n', 'a', 'b')
      await begun(ann, 'n2', 'other')
      await (await begun(ben, 'n', 'c')).close()
      const lists = (await ben.storage.peek?.('n')) ?? []
      same(lists.map((items) => items.map((item) => latin1(item)).join()).sort(), ['a,b', 'c'], 'the lists')
    },
  },
  {
    name: 'keeps a record, replaces it whole and removes it',
    async run(fixture) {
      const [ann, ben] = [await fixture.begin(), await fixture.begin()]
      same(await ann.storage.read('n'), undefined, 'a missing record')
      await ann.storage.remove('n')
      const long = new Uint8Array(1 << 20).fill(7)
      for (const record of [utf8('one'), long, utf8('two'), new Uint8Array(0)]) {
        await ann.storage.write('n', record)
        const found = await ben.storage.read('n')
        same([found?.length, found?.at(-1)], [record.length, record.at(-1)], 'what another process reads')
      }
      // Only the subarray must be stored, not its whole buffer.
      await ben.storage.write('n', long.subarray(5, 8))
      await ben.kill()
      same([...((await ann.storage.read('n')) ?? [])], [7, 7, 7], 'the record of a killed process')
      await ann.storage.remove('n')
      same([await ann.storage.read('n'), await ann.storage.names('')], [undefined, []], 'a removed record')
    },
  },
  {
    name: 'takes any bytes as a name, and lists names by their beginning in order',
    async run(fixture) {
      const { storage } = await fixture.begin()
      const work = names.map(async (name, at) => {
        await storage.write(name, Uint8Array.of(at))
        await (await begun({ storage, kill: fixture.pause }, name, name)).close()
      })
      await Promise.all(work)
      for (const [at, name] of names.entries())
        same([...((await storage.read(name)) ?? [])], [at], JSON.stringify(name))
      for (const prefix of ['', 'a', 'a/b', 'x'.repeat(4095), '\xff', '%4', 'none']) {
        const expected = names.filter((name) => name.startsWith(prefix)).sort()
        same(await storage.names(prefix), expected, `names with ${prefix.slice(0, 9)}`)
      }
      same([...(await storage.left())].sort(), [...names].sort(), 'names with lists')
      for (const name of names) {
        const [list, more] = await storage.takeOver(name)
        same([list && (await read(list)), more], [[name], undefined], `the list of ${JSON.stringify(name)}`)
      }
    },
  },
  {
    name: 'keeps a list in order, and replaces it in one step',
    async run(fixture) {
      const ann = await fixture.begin()
      const list = await begun(ann, 'n')
      same(await read(list), [], 'a new list')
      await list.replace([])
      for (const item of ['a', '', 'b'.repeat(100_000), 'c']) await list.append(fromLatin1(item))
      same(
        (await read(list)).map(({ length }) => length),
        [1, 0, 100_000, 1],
        'lengths',
      )
      await list.replace([utf8('d'), utf8('e')])
      await list.append(utf8('f'))
      same(await read(list), ['d', 'e', 'f'], 'after replacing')
      await list.replace([])
      same(await read(list), [], 'after removing')
      await list.append(utf8('g'))
      await list.close()
      const [again] = (await taken(fixture, ann, 'n')) as [ChangeList]
      await again.append(utf8('h'))
      same(await read(again), ['g', 'h'], 'taken over')
      await again.replace([])
      await again.close()
      same([await ann.storage.takeOver('n'), await ann.storage.left()], [[], []], 'nothing left')
    },
  },
  {
    name: 'leaves lists to their holder while it lives, and then to others',
    async run(fixture) {
      const [ann, ben] = [await fixture.begin(), await fixture.begin()]
      const list = await begun(ann, 'n', 'a')
      await begun(ann, 'n', 'b')
      await begun(ann, 'm', 'c')
      await begun(ann, 'empty')
      same([await ben.storage.takeOver('n'), await ben.storage.left()], [[], []], 'lists of a living process')
      same(await ann.storage.takeOver('n'), [], 'its own lists')
      await list.append(utf8('a'))
      await ann.kill()
      const lists = await taken(fixture, ben, 'n', 2)
      same((await Promise.all(lists.map(read))).map((items) => items.join('')).sort(), ['aa', 'b'], 'what was left')
      same(await ben.storage.left(), ['m'], 'what is still left')
      await lists[0]?.append(utf8('d'))
      const eve = await fixture.begin()
      same([await eve.storage.takeOver('n'), await eve.storage.left()], [[], ['m']], 'for a third one')
    },
  },
  {
    name: 'gives each list to one of those who want it',
    async run(fixture) {
      const [ann, ...others] = [await fixture.begin(), await fixture.begin(), await fixture.begin()] as const
      for (let number = 0; number < 10; number++) await (await begun(ann, 'n', String(number))).close()
      await begun(ann, 'n', 'x')
      await ann.kill()
      const found: string[] = []
      for (let tries = 0; found.length < 11 && tries < 100; tries++) {
        if (tries > 0) await fixture.pause()
        // Each process also makes two concurrent calls, as it does when it opens many documents at once.
        const asked = [...others, ...others].map(({ storage }) => storage.takeOver('n'))
        for (const list of (await Promise.all(asked)).flat()) found.push(...(await read(list)))
      }
      same(found.sort(), '0123456789x'.split(''), 'all lists, once')
    },
  },
  {
    name: 'lets many write at the same time',
    async run(fixture) {
      const users = [await fixture.begin(), await fixture.begin()]
      const work = users.flatMap(({ storage }, user) =>
        Array.from({ length: 20 }, async (_, at) => {
          await storage.write(`n${at % 10}`, fromLatin1(`${user}`.repeat(1000 + user)))
          await begun({ storage, kill: fixture.pause }, 'n', 'a', 'b')
        }),
      )
      await Promise.all(work)
      const { storage } = users[0] as StorageUser
      const stored = await storage.names('')
      same(stored.length, 10, 'records')
      for (const name of stored) {
        const record = latin1((await storage.read(name)) ?? new Uint8Array(0))
        same(['0'.repeat(1000), '1'.repeat(1001)].includes(record), true, `a whole record ${name}`)
      }
    },
  },
  {
    name: 'lets go of everything when it is closed, and refuses what comes then',
    async run(fixture) {
      const [ann, ben] = [await fixture.begin(), await fixture.begin()]
      const list = await begun(ann, 'n', 'a')
      const last = list.append(utf8('b'))
      await last
      await ann.storage.close()
      await ann.storage.close()
      const { storage } = ann
      const late = [
        ...[storage.read('n'), storage.write('n', utf8('a')), storage.remove('n'), storage.names(''), storage.left()],
        ...[storage.begin('n'), storage.takeOver('n'), list.items(), list.append(utf8('c')), list.replace([])],
      ]
      same(new Set(await Promise.all(late.map(codeOf))).size, 1, 'codes')
      same(await codeOf(storage.read('n')), 'Closed', 'the code')
      const [again] = (await taken(fixture, ben, 'n')) as [ChangeList]
      same(await read(again), ['a', 'b'], 'what was left')
    },
  },
]
