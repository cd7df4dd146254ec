/** `.ci/full --changed REF` chooses suites by the project's own table, `.ci/folders`. */
import { expect, test } from 'vitest'
import { listFiles, readSource } from '../sources.ts'
import { makeClone } from './clone.ts'

async function chosen(clone: ReturnType<typeof makeClone>, ...args: string[]) {
  const { code, output } = await clone.run('full', '--list', ...args)
  expect(code, output).toBe(0)
  return [...output.matchAll(/^(\w+) +about/gm)].map(([, name]) => name)
}

test.for([
  ['src/platform/dashboard/päge one.ts', ['dashboard']],
  ['net/grpc/a.ts', ['tests', 'sim', 'bft', 'cluster', 'partitions', 'etcd', 'kubernetes', 'trust', 'services']],
  ['src/disk/etcd/a.ts', ['kubernetes']],
  ['src/disk/space/a.ts', ['long', 'sim', 'releases', 'cluster', 'damage', 'exhaustion']],
  ['src/disk/README.md', ['package']],
  ['test/e2e/service.ts', ['liars', 'services']],
  ['CHANGELOG.md', []],
] as const)('a new file %s needs %j', async ([path, suites]) => {
  const clone = makeClone()
  clone.write(path, '')
  expect(await chosen(clone, '--changed', 'main')).toEqual(suites)
})

test('a file of a scenario needs the suites of all scenarios that import it, also through others', async () => {
  const clone = makeClone()
  clone.write('test/e2e/shop.ts', "import './shop/cart.ts'")
  clone.write('test/e2e/shop/cart.ts', "import './prices.ts'")
  clone.write('test/e2e/draws/tickets.ts', "import '../shop/cart.ts'")
  clone.write('test/e2e/damage/files.ts', "import './prices.ts'")
  clone.write('test/compat/orders.ts', "import '../e2e/draws/tickets.ts'")
  clone.commit()
  clone.write('test/e2e/shop/prices.ts', '')
  expect(await chosen(clone, '--changed', 'main')).toEqual(['releases', 'shop', 'draws'])
})

test.for(['unknown/a.ts', 'test/e2e/harness/a.ts', '.ci/a.sh'])('%s needs all suites', async (path) => {
  const clone = makeClone()
  clone.write(path, '')
  expect(await chosen(clone, '--changed', 'main')).toEqual(await chosen(clone))
})

test('a moved file counts in both folders, a deleted one counts, and what happened on the other branch does not', async () => {
  const clone = makeClone()
  for (const path of ['src/disk/etcd/a.ts', 'src/cli/manifest/b.ts', 'examples/shop/c.ts']) clone.write(path, path)
  clone.commit()
  clone.git('branch', 'work')
  clone.write('base/later.ts', '')
  clone.commit()
  clone.git('switch', '--quiet', 'work')
  clone.git('mv', 'src/disk/etcd/a.ts', 'src/cli/manifest/a.ts')
  clone.commit()
  clone.git('rm', '--quiet', 'examples/shop/c.ts')
  expect(await chosen(clone, '--changed=main')).toEqual(['shop', 'kubernetes', 'plugs'])
  expect(await chosen(clone, '--changed=main', 'draws')).toEqual(['shop', 'kubernetes', 'draws', 'plugs'])
})

test('no change runs nothing and says so, and a branch without a common commit is refused', async () => {
  const clone = makeClone()
  const { code, output } = await clone.run('full', '--changed', 'main')
  expect([code, output]).toEqual([0, expect.stringContaining('needs no suite beyond the gate')])
  clone.git('checkout', '--quiet', '--orphan', 'unrelated')
  clone.write('a', '')
  clone.commit()
  expect(await clone.run('full', '--changed', 'main')).toMatchObject({
    code: 2,
    last: expect.stringContaining('shallow'),
  })
})

test('every row of the table matches a file and names suites that exist, and every source has a row', async () => {
  const files = [...listFiles(), ...listFiles('test/golden')]
  const suites = new Set(['only', ...(await chosen(makeClone()))])
  const rows = (readSource('.ci/folders').text.match(/^[^#\s].*/gm) ?? []).map((line) => line.split(/ +/))
  const patterns = rows.map(([path]) => new RegExp(`^${path.replaceAll('.', '\\.').replaceAll('*', '.*')}(?:/|$)`))
  expect(patterns.filter((pattern) => !files.some((file) => pattern.test(file)))).toEqual([])
  expect(rows.flatMap((row) => row.slice(1)).filter((name) => !suites.has(name))).toEqual([])
  const sources = files.filter((file) => /^(?:base|consensus|crdt|execution|net|src)\//.test(file))
  expect(sources.filter((file) => !patterns.some((pattern) => pattern.test(file)))).toEqual([])
})
