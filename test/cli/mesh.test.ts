/** The CLI's mesh commands, on an in-memory network under virtual time. */
import { beforeEach, expect, test } from 'vitest'
import { runCli } from '../../src/cli/index.ts'
import type { Mesh } from '../../src/platform/mesh/index.ts'
import { MeshFixture } from '../mesh/fixture.ts'
import { type HarnessOptions, type Outcome, cliHarness } from './harness.ts'

let fixture: MeshFixture
let door: Mesh

beforeEach(async () => {
  fixture = new MeshFixture()
  door = await fixture.mesh('a', { label: 'door\u202e' })
})

async function run(line: string, options: HarnessOptions = {}): Promise<Outcome> {
  // Virtual time would run away while the command loads its code.
  await import('../../src/cli/mesh.ts')
  const { context, outcome } = cliHarness(options)
  return outcome(
    await fixture.time.until(runCli(['mesh', ...line.split(' ')], { ...context, ...fixture.portsOf('cli') })),
  )
}

test('mesh members lists all members but the command itself', async () => {
  await fixture.time.until((await fixture.mesh('b')).joined())
  const rows = JSON.parse((await run('members shed --join a:1 -o json')).out) as { address: string }[]
  expect(rows.map(({ address }) => address).toSorted()).toEqual(['a:1', 'b:1'])
})

test('what mesh publish sends is heard by programs, and by mesh watch', async () => {
  const heard: unknown[] = []
  door.subscribe('opened', (value) => heard.push(value))
  expect((await run('publish shed opened {"by":"ann"} --join a:1')).code).toBe(0)
  expect(heard).toEqual([{ by: 'ann' }])
  door.publish('rang', 1n << 60n)
  door.publish('rang', 2)
  const { out } = await run('watch shed rang --join a:1 --limit 1 -o jsonl')
  expect(JSON.parse(out)).toEqual({ topic: 'rang', from: door.id, value: String(1n << 60n) })
})

test('mesh publish keeps the digits of a large integer, and refuses to round it', async () => {
  const heard: unknown[] = []
  door.subscribe('id', (value) => heard.push(value))
  await run('publish shed id 9007199254740993 --join a:1')
  await run('publish shed id 9007199254740993 --join a:1 --large-integers bigint')
  expect((await run('publish shed id 1 --join a:1 --large-integers round')).err).toContain('never rounded')
  expect(heard).toEqual([9007199254740993n, 9007199254740993n])
})

test.for(['members shed', 'watch shed --limit 1', 'watch shed t --limit 1'])(
  'the text of others stays text on a terminal: mesh %s',
  async (line) => {
    door.publish('t', 'door\u202e\u009b2J')
    for (const format of ['table', 'json']) {
      const { out } = await run(`${line} --join a:1 -o ${format}`, { terminal: true })
      expect(out).toMatch(/^[ -~\n]*door\\[ -~\n]*$/)
    }
  },
)

test('mesh run is a member until it is interrupted, and then leaves', async () => {
  const left = new Promise((resolve) => door.watch((member) => member.state === 'left' && resolve(member.address)))
  const onInterrupt = (interrupt: () => void): void => void fixture.time.after(2_000, interrupt)
  const { code, err } = await run('run shed --listen cli:1 --join a:1', { onInterrupt })
  expect([code, await fixture.time.until(left)]).toEqual([0, 'cli:1'])
  expect(err).toContain(`alive  ${door.id}`)
})

test.for([
  ['members shed', 2, '--join'],
  ['publish shed t hello --join a:1', 2, 'not JSON'],
  ['members barn --join a:1', 1, 'the name of the mesh'],
  ['watch shed --join c:1 --timeout 1s', 5, 'listen at --join'],
] as const)('mesh %s ends with exit code %i', async ([line, code, text]) => {
  expect(await run(line)).toMatchObject({ code, out: '', err: expect.stringContaining(text) })
})
