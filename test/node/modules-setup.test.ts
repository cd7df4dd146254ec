/** The export `_initialize` of deployed programs, and the setting `moduleFuel`. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { guestModule } from '../support/wasm.ts'
import { World } from './world.ts'

let world
let nodes

beforeEach(() => {
  world = new World()
  nodes = []
})

afterEach(async () => {
  await Promise.all(nodes.map((node) => node.close()))
  world.stop()
})

/** Starts the only node, or starts it again. */
async function start(options = {}) {
  await nodes.pop()?.close()
  nodes.push(await world.open('a', { consensus: 'raft', ...options }))
  await nodes[0].ready()
  return nodes[0]
}

/** `runs` answers 11 for each run of `_initialize`: 1 from a global and 10 from memory. `$work` takes 40 million fuel. */
const moduleWith = ({ initialize = '', method = '', fields = '' } = {}) =>
  guestModule(`
    (global $runs (mut i64) (i64.const 0))
    (func $work (export "work") (local $n i32)
      (loop (br_if 0 (i32.ne (local.tee $n (i32.add (local.get $n) (i32.const 1))) (i32.const 5000000)))))
    (func $initialize (export "_initialize")
      (global.set $runs (i64.add (global.get $runs) (i64.const 1)))
      (i64.store (i32.const 8) (i64.add (i64.load (i32.const 8)) (i64.const 10)))
      ${initialize})
    (func (export "runs") ${method}
      (call $return_int (i64.add (global.get $runs) (i64.load (i32.const 8))))
      (i64.store (i32.const 8) (i64.const 1000)))
    ${fields}`)

const runs = (node) => node.programs.call('p', 'runs', null)

test('each call and query on each member finds what _initialize has left', async () => {
  nodes = await world.form('a', 'b', 'c')
  expect(await nodes[1].admin.deployProgram('p', moduleWith())).not.toHaveProperty('warnings')
  for (const node of nodes) expect([await runs(node), await node.programs.query('p', 'runs', null)]).toEqual([11, 11])
})

test.each([
  ['the module calls it', { method: '(call $initialize)' }, 11],
  ['the module calls it', { fields: '(start $initialize)' }, 11],
  ['it is a method', { fields: '(export "reset" (func $initialize))' }, 0],
  ['it uses arguments, results or the state', { initialize: `(call $put_int 'k' (i64.const 0))` }, 0],
])('_initialize is left to the module, with a warning, if %s', async (reason, parts, expected) => {
  const node = await start()
  const { warnings } = await node.admin.deployProgram('p', moduleWith(parts))
  expect([warnings, await runs(node)]).toEqual([[expect.stringContaining(reason)], expected])
})

test('a module whose _initialize crashes is refused, also as the first request of a node', async () => {
  nodes.push(await world.open('a', { consensus: 'raft' }))
  const deploying = nodes[0].admin.deployProgram('p', moduleWith({ initialize: 'unreachable' }))
  await expect(deploying).rejects.toThrow('_initialize ends with "Trap"')
})

test('a version from before flag 11 is never initialized, not even after a rollback', async () => {
  const { admin } = await start({ flagsUpTo: 10 })
  await admin.deployProgram('p', moduleWith())
  const node = await start()
  expect(await runs(node)).toBe(0)
  await node.admin.deployProgram('p', moduleWith())
  expect(await runs(node)).toBe(11)
  await node.admin.rollbackProgram('p')
  expect(await runs(node)).toBe(0)
})

test('_initialize keeps the fuel of its deploy when the setting is lowered', async () => {
  const { admin } = await start()
  const module = moduleWith({ initialize: '(call $work)' })
  await expect(admin.deployProgram('p', module)).rejects.toThrow(/_initialize ends with "OutOfFuel".*set module-fuel/)
  await admin.configure({ moduleFuel: 60e6 })
  await admin.deployProgram('p', module)
  await admin.configure({ moduleFuel: null })
  expect(await runs(await start())).toBe(11)
})

test('the setting allows calls and queries more fuel than a whole entry has', async () => {
  nodes = await world.form('a', 'b', 'c')
  const { admin, programs } = nodes[0]
  await admin.deployProgram('p', moduleWith())
  const work = () => programs.call('p', 'work', null)
  await expect(work()).rejects.toThrow(/OutOfFuel.*"nitrostate config cluster set module-fuel"/)
  for (const moduleFuel of [0, 50, 2 ** 31])
    await expect(admin.configure({ moduleFuel })).rejects.toThrow('from 1000000')
  await admin.configure({ moduleFuel: 60e6 })
  const queries = nodes.map((node) => node.programs.query('p', 'work', null))
  expect(await Promise.all([work(), work(), work(), ...queries])).toEqual(Array(6).fill(null))
  await admin.configure({ moduleFuel: null })
  await expect(work()).rejects.toThrow('OutOfFuel')
})
