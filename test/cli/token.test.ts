/** Commands log in with a token that was given to `nitrostate login --with-token`. */
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { encodeInvite } from '../../src/identity/index.ts'
import { runInHarness } from './harness.ts'
import type { HarnessOptions, Outcome } from './harness.ts'

let HOME: string
beforeAll(async () => {
  HOME = await mkdtemp(join(tmpdir(), 'token-'))
})
afterAll(() => rm(HOME, { recursive: true }))

const run = (line: string, options: HarnessOptions = {}): Promise<Outcome> =>
  runInHarness(line.split(' '), { ...options, environment: { HOME, ...options.environment } })

const tokenUntil = (exp: number): string => `e30.${Buffer.from(JSON.stringify({ exp })).toString('base64url')}.AA`

test('a token is kept for its owner alone, and used unless a command names a user', async () => {
  const token = tokenUntil(3_600)
  const kept = await run('login --with-token', { input: ` ${token}\n` })
  expect([kept.code, kept.err]).toEqual([0, expect.stringContaining('until 1970-01-01T01:00:00.000Z')])
  expect((await stat(join(HOME, '.config/nitrostate/identity.json.token'))).mode & 0o777).toBe(0o600)
  expect((await run('put k v')).logins).toEqual([token])
  const environment = { NITROSTATE_PASSWORD: 'king' }
  expect((await run('put k v --user ada', { environment })).logins).toEqual(['ada king'])
})

test('what is no token, or is over, is refused', async () => {
  for (const [input, why] of [
    ['', 'holds no token'],
    ['two words', 'holds no token'],
    [tokenUntil(-1), 'ended at 1969-12-31T23:59:59.000Z'],
  ] as const) {
    const { code, err } = await run('login --with-token', { input })
    expect([code, err]).toEqual([2, expect.stringContaining(why)])
  }
  expect((await run('login nsi1.x --with-token')).err).toContain('cannot be combined')
})

test('an invite is not used up where no identity can be kept', async () => {
  const invite = encodeInvite({ endpoints: [], trust: '0f'.repeat(16), number: 7, secret: new Uint8Array(16) })
  const { code, err } = await run(`login ${invite} --identity ${HOME}`)
  expect([code, err]).toEqual([2, expect.stringMatching(/cannot write .*: it is a directory; name another one/)])
})

test('a login that has ended says so, and names the way to another one', async () => {
  await run('login --with-token', { input: tokenUntil(3_600) })
  const time = { monotonicMs: () => 0, wallMs: () => 3_600_000, after: () => ({ cancel() {} }), endOfTurn: () => {} }
  const { code, err, logins } = await run('get k', { time })
  expect([code, logins]).toEqual([1, []])
  expect(err).toContain('the login ended at 1970-01-01T01:00:00.000Z')
  expect(err).toContain('login --with-token')
})
