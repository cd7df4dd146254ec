/** The settings in docs/deploy that a platform would accept in a wrong form too, and that matter only on a bad day. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from './sources.ts'

const read = (path: string) => readFileSync(join(root, 'docs/deploy', path), 'utf8')
const recipes = read('replicas.md')

test('ECS does not stop a survivor that is not ready', () => {
  expect(/load balancer check `(.*?)`/.exec(recipes)[1]).toBe('/livez')
})

test('tainted machines do not count when replicas are spread', () => {
  expect(recipes).toMatch(/whenUnsatisfiable: DoNotSchedule\s+nodeTaintsPolicy: Honor/)
})

test("the chart's restore fetches only the files that it needs", () => {
  expect(read('helm/README.md')).toMatch(/backup\.listCommand=.*\n.*backup\.fetchCommand=.*--files-from "\$2"/)
})

test('the data directories of the recipes are no mount points', () => {
  const paths = [...recipes.matchAll(/DATA_DIR(?::|, value:) ([\w/]+)/g)].map(([, path]) => path)
  expect(paths).toEqual(['/data/node', '/data/node'])
})

test.each(['helm/templates/statefulset.yaml', 'kubernetes/nodes.yaml'])('the pods of %s listen on IPv6 too', (path) => {
  expect(read(path)).toMatch(/NITROSTATE_LISTEN,?\s+value: ['"]\[::\]:7401/)
})

test('each recipe with DNS leaves the time of its first deploy to the reader, and computes none', () => {
  const values = [...recipes.matchAll(/FOUND_UNTIL(?::|, value:| ?=) ?(\S*)/g)].map(([, value]) => value)
  expect(values).toEqual(["''", '', '""', "''"])
})
