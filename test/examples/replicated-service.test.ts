/** Runs three copies of the replicated service in processes of their own, as its guide says. */
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { connect, ownerOf } from '../../src/index.ts'
import { RunningProcess } from '../e2e/deploy/processes.ts'
import { freePorts } from '../e2e/harness/ports.ts'
import { root } from '../sources.ts'

const directory = mkdtempSync(join(tmpdir(), 'nitrostate-replicas-'))
const secret = randomBytes(32).toString('hex')
const peers = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
const ports = await freePorts(3)
const copies: RunningProcess[] = []
const all = [0, 1, 2]

afterAll(async () => {
  await Promise.all(copies.map((copy) => copy.stop('SIGKILL')))
  rmSync(directory, { recursive: true })
})

const dataOf = (at: number): string => join(directory, String(at))

async function ask(at: number, path: string, method = 'GET'): Promise<Record<string, unknown>> {
  const response = await fetch(`http://127.0.0.1:${ports[at]}${path}`, { method })
  return (await response.json()) as Record<string, unknown>
}

async function start(at: number): Promise<void> {
  const words = [
    process.execPath,
    '--import',
    'tsx',
    '--import=./test/support/from-sources.js',
    'examples/replicated-service.ts',
  ]
  const env = {
    DISCOVER: peers.join(),
    JOIN_SECRET: secret,
    PEER_LISTEN: peers[at],
    DATA_DIR: dataOf(at),
    PORT: String(ports[at]),
  }
  const copy = new RunningProcess({ words, env, cwd: root }, join(directory, `${at}.log`))
  copies[at] = copy
  await copy.until(
    'it is ready',
    async () => (await fetch(`http://127.0.0.1:${ports[at]}/readyz`).catch(() => undefined))?.ok,
  )
}

async function runnerAmong(some: readonly number[]): Promise<number> {
  let runners: number[] = []
  const count = async (): Promise<number> => {
    const answers = await Promise.all(some.map((at) => ask(at, '/')))
    runners = some.filter(
      (_, at) => answers[at]?.['runsJob'] === true && answers[at]['reportBy'] === answers[at]['name'],
    )
    return runners.length
  }
  await expect.poll(count).toBe(1)
  return runners[0] ?? -1
}

test('three copies share a lock and a cache', async () => {
  await Promise.all(all.map(start))
  const tickets = await Promise.all([...all, ...all].map((at) => ask(at, '/tickets', 'POST')))
  expect(new Set(tickets.map(({ ticket }) => ticket))).toEqual(new Set([1, 2, 3, 4, 5, 6]))
  await ask(0, '/prices/tea/3', 'PUT')
  for (const at of all) await expect.poll(() => ask(at, '/prices')).toEqual({ tea: '3' })
})

test('the copy that runs the job hands it over on SIGTERM, and rejoins without its disk', async () => {
  const runner = await runnerAmong(all)
  expect(await copies[runner]?.stop(), copies[runner]?.log).toMatchObject({ code: 0 })
  await runnerAmong(all.filter((at) => at !== runner))
  rmSync(dataOf(runner), { recursive: true })
  await start(runner)
  expect(await ask(runner, '/prices')).toEqual({ tea: '3' })
})

test('a copy exits when its member is removed, and rejoins at its next start', async () => {
  await using owner = await connect({ endpoints: peers.slice(0, 1), owner: await ownerOf(dataOf(0)) })
  await owner.admin.removeMember(String((await ask(2, '/'))['name']))
  expect(await copies[2]?.ended()).toMatchObject({ code: 1 })
  expect(copies[2]?.log).toMatch(/"level":50.*the node has stopped with Removed/)
  await start(2)
  expect(await ask(2, '/tickets', 'POST')).toEqual({ ticket: 7 })
})
