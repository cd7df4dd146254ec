/** Compares `snapshot revert` with a model, on random histories, ranges, options and writers that come between. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { fromLatin1 } from '../../base/index.ts'
import { openRevertNode } from './revert-node.ts'

type Keys = Record<string, string>

const key = fc.constantFrom('\x01', 'a', 'a\0', 'a/1', 'a/2', 'a/3', 'a/\xff', 'a0', 'b', 'b/1', '\xff', '\xff\xff')
const write = fc.tuple(key, fc.constantFrom(undefined, '', 'x', '\0\xfe'))
const writes = fc.array(write, { maxLength: 30, size: 'max' })
const selection = fc.constantFrom<[string, (name: string) => boolean]>(
  ['--all', () => true],
  ['a', (name) => name === 'a'],
  ['--prefix a/', (name) => name.startsWith('a/')],
  ['--start a/2', (name) => name >= 'a/2'],
  ['--end a0', (name) => name < 'a0'],
  ['--start a/1 --end b', (name) => name >= 'a/1' && name < 'b'],
)
const scenario = fc.record({
  early: writes,
  late: writes,
  meanwhile: fc.array(fc.tuple(key, fc.constant('theirs')), { maxLength: 3 }),
  selection,
  option: fc.constantFrom('', ' --delete-new', ' --delete-new', ' --keep-new', ' --only-missing'),
  isBackup: fc.boolean(),
  isCompacted: fc.boolean(),
})

/** The keys after a revert that nobody disturbs. */
function reverted(old: Keys, now: Keys, isSelected: (name: string) => boolean, option: string): Keys {
  const part = (keys: Keys, selected: boolean): Keys =>
    Object.fromEntries(Object.entries(keys).filter(([name]) => isSelected(name) === selected))
  if (option === ' --only-missing') return { ...part(old, true), ...now }
  return { ...(option === ' --delete-new' ? part(now, false) : now), ...part(old, true) }
}

const differences = (a: Keys, b: Keys): string[] => Object.keys({ ...a, ...b }).filter((name) => a[name] !== b[name])

test('a revert gives the keys of the model, writes no other key, and overwrites no other writer', async () => {
  // Low limits make for several pages, and for transactions that must be split.
  const on = await openRevertNode({ limits: { rangeRecords: 3, transactionOps: 4 } })
  const { store } = on
  const model: Keys = {}
  const apply = (changes: readonly (readonly [string, string | undefined])[]) =>
    Promise.all(
      changes.map(([name, value]) => {
        if (value === undefined) delete model[name]
        else model[name] = value
        return value === undefined ? store.delete(fromLatin1(name)) : store.put(fromLatin1(name), fromLatin1(value))
      }),
    )
  const property = fc.property(scenario, async (given) => {
    const [words, isSelected] = given.selection
    await apply([
      ...Object.keys(await on.contents()).map((name) => [name, undefined] as const),
      ['b', 'x'],
      ...given.early,
    ])
    const [old, rev] = [{ ...model }, await on.revision()]
    if (given.isCompacted) await store.compact(rev)
    const source = given.isBackup ? `--from ${await on.backup()}` : `--rev ${rev}`
    await apply(given.late)
    const [now, before] = [{ ...model }, await on.revision()]
    const wanted = reverted(old, now, isSelected, given.option)
    const changed = differences(now, wanted)
    const line = `${words} ${source}${given.option}`

    expect((await on.revert(`${line} --dry-run`)).result).toHaveLength(changed.length)
    expect(await on.revision()).toBe(before)

    const theirs = changed.length === 0 ? {} : Object.fromEntries(given.meanwhile)
    const { code, result } = await on.revert(line, { beforeWrite: (count) => count === 1 && apply(given.meanwhile) })
    const conflicts = changed.filter((name) => name in theirs).length
    expect(await on.contents()).toEqual({ ...wanted, ...theirs })
    expect([code, result.conflicts]).toEqual([conflicts === 0 ? 0 : 1, conflicts])
    expect(result.created + result.updated + result.deleted).toBe(changed.length - conflicts)
    for (const name of Object.keys(now).filter((one) => !changed.includes(one) && !(one in theirs))) {
      expect((await store.get(fromLatin1(name)))?.modRevision).toBeLessThanOrEqual(before)
    }
    if (result.transactions === 0) return
    await on.revert(`--all --delete-new --rev ${result.undoRevision}`)
    expect(await on.contents()).toEqual(now)
  })
  const beforeEach = (): void => Object.keys(model).forEach((name) => delete model[name])
  await fc.assert(property, { numRuns: 40, plugins: [fc.beforeEach(beforeEach)] })
})
