/** The CLI command `draw` (random beacon) on a single node under virtual time. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { runCli } from '../../src/cli/index.ts'
import { connect as connectTo } from '../../src/client/index.ts'
import { verifyDraw } from '../../src/draws/index.ts'
import { DrawingCluster } from '../node/draws/cluster.ts'
import { cliHarness, type Outcome } from './harness.ts'

let cluster: DrawingCluster
beforeEach(() => void (cluster = new DrawingCluster()))
afterEach(() => cluster.end())

async function run(line: string): Promise<Outcome> {
  const { context, outcome } = cliHarness({ invocation: 'npx nitrostate' })
  const connect: typeof context.connect = (options) => connectTo({ ...options, ports: cluster.world.clientPorts })
  return outcome(await runCli([...line.split(' '), '--endpoints', 'a:1'], { ...context, connect }))
}

describe('draw', () => {
  test('prints a value, and in JSON what verifyDraw takes, also after a new key', async () => {
    await cluster.start('a', { listen: 'a:1' })
    expect(await run('status')).toMatchObject({ code: 0, err: '' })
    expect(JSON.parse((await run('status -o json')).out)[0]).not.toHaveProperty('draws')
    const key = await run('draw --key')
    expect(key).toMatchObject({ code: 0, out: expect.stringMatching(/^[0-9a-f]{192}\n$/), err: '' })
    const plain = await run('draw größe/7')
    const drawn = JSON.parse((await run('draw größe/7 -o json')).out)
    expect(drawn).toEqual({ name: 'größe/7', value: plain.out.trim(), proof: expect.any(String), key: key.out.trim() })
    expect(verifyDraw(drawn.key, drawn.name, drawn)).toBe(true)
    expect(await run('export')).toMatchObject({ code: 0, out: '' })

    const renewed = await run('draw --new-key')
    expect(renewed.err).toMatch(/Publish it before the next draw[^]*keeps its value/)
    expect(renewed.out).not.toBe(key.out)
    expect(JSON.parse((await run('draw --key -o json')).out)).toEqual({ key: renewed.out.trim() })
    expect(JSON.parse((await run('draw größe/7 -o json')).out)).toEqual(drawn)
    expect(verifyDraw(renewed.out.trim(), 'next', JSON.parse((await run('draw next -o json')).out))).toBe(true)
  })
})
