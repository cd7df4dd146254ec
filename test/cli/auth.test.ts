/** Users, roles and permissions from the command line, on a real node under virtual time. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { NitroError, text, utf8, type ErrorDetails } from '../../base/index.ts'
import { decodeResult, errorResult } from '../../execution/codec.ts'
import { openNode } from '../../src/node/index.ts'
import type { Node } from '../../src/node/index.ts'
import { World } from '../node/world.ts'
import { simulatedSecrets } from '../../src/testing/ports/secrets.ts'
import { FakeStore } from './fake-store.ts'
import { errorText } from '../../src/cli/index.ts'
import { type HarnessOptions, type Outcome, runInHarness } from './harness.ts'

const world = new World()
let node: Node

beforeAll(async () => {
  const { time } = world
  const ports = { clock: time, scheduler: time, secrets: simulatedSecrets }
  node = await openNode({ sizes: { logSegmentBytes: 1 << 20 }, ports })
  await node.ready()
})

afterAll(async () => {
  await node.close()
  world.stop()
})

const run = (args: string, options: HarnessOptions = {}): Promise<Outcome> =>
  runInHarness(args.split(' '), { node, time: world.time, ...options })

test('users get passwords from standard input, roles, and are shown', async () => {
  expect(await run('user add ada', { input: 'lovelace\nmore' })).toMatchObject({ code: 0 })
  expect(await run('user add robot --no-password')).toMatchObject({ code: 0 })
  expect(await run('user add nobody')).toMatchObject({ code: 2, out: '' })
  expect((await run('role add app')).code).toBe(0)
  expect((await run('user grant-role ada app')).code).toBe(0)
  expect(JSON.parse((await run('user get ada -o json')).out)).toEqual({ name: 'ada', roles: ['app'], password: true })
  expect(JSON.parse((await run('user get robot -o json')).out)).toMatchObject({ roles: [], password: false })
  expect((await run('user list -o value')).out).toBe('ada\nrobot\n')
  expect((await run('user revoke-role ada app')).code).toBe(0)
  expect((await run('user revoke-role ada app')).err).toContain('RoleNotGranted')
  expect((await run('user passwd ada', { input: 'king' })).code).toBe(0)
  expect((await run('user delete robot')).code).toBe(0)
  expect((await run('user get robot')).err).toContain('UserNotFound: there is no user robot\n')
})

test('lists of nothing say so to people only', async () => {
  for (const [line, said] of [
    ['user list', 'No users.\n'],
    ['role list', 'No roles.\n'],
  ] as const) {
    const empty = { ...node, auth: { ...node.auth, userList: async () => [], roleList: async () => [] } }
    const asked = async (args: string): Promise<Outcome> => run(args, { node: empty })
    expect(await asked(line)).toMatchObject({ code: 0, out: '', err: said })
    expect(await asked(`${line} -o json`)).toMatchObject({ code: 0, out: '[]\n', err: '' })
  }
})

test('a refusal says who may not do what, and what root types to allow it', async () => {
  const refused = async (line: string, details: ErrorDetails): Promise<string> => {
    const bytes = errorResult(new NitroError('PermissionDenied', '', { details }))
    const result = decodeResult(bytes)
    const store = new FakeStore()
    const refuse = (): Promise<never> => Promise.reject(result.ok ? new Error('not refused') : result.error)
    Object.assign(store, { put: refuse, range: refuse })
    return (await runInHarness(line.split(' '), { store })).err
  }
  const grant = 'hint: root can allow it: nitrostate role grant-permission ROLE'
  expect(await refused('put app/x 1', { user: 'ada', access: 'write', key: utf8('app/x') })).toBe(
    'error: PermissionDenied: ada has no role that may write this\n' +
      `${grant} write app/x && nitrostate user grant-role ada ROLE\n`,
  )
  expect(await refused('range app/ --count', { user: 'ada', access: 'read', key: utf8('app/') })).toContain(
    `${grant} read app/ --prefix && `,
  )
  // For a lease, the denied key may belong to another user.
  expect(await refused('put mine 1 --lease 7', { user: 'ada', access: 'write', key: utf8('theirs') })).not.toContain(
    'theirs',
  )
  expect(await refused('put a 1', { user: 'ada', known: true })).toMatch(/only root may do this\nhint: .*--user/)
  expect(await refused('put a 1', { user: 'eve' })).toContain('there is no user eve')
  // An error from a service already contains the advice.
  const message = 'ada may not call it; root can allow it: nitrostate user grant-role ada ROLE'
  expect(
    errorText(new NitroError('PermissionDenied', message, { details: { user: 'ada', service: 'shop/billing' } })),
  ).toBe('error: PermissionDenied: ada may not call it\nhint: root can allow it: nitrostate user grant-role ada ROLE\n')
})

test('roles get permissions of keys, prefixes, ranges and programs', async () => {
  expect((await run('role add r')).code).toBe(0)
  const grants = ['read k', 'write a c', 'readwrite app/ --prefix', 'read x --from-key', 'write bank --program']
  for (const grant of grants) expect((await run(`role grant-permission r ${grant}`)).code).toBe(0)
  const shown = (await node.auth.roleGet('r')).permissions.map(({ access, key, rangeEnd = new Uint8Array() }) =>
    [access, text(key), text(rangeEnd)].join(' '),
  )
  expect(shown).toEqual(['write \0pbank ', 'write a c', 'readwrite app/ app0', 'read k ', 'read x \0'])
  expect((await run('role get r -o value')).out).toContain('app/\n')
  expect((await run('role revoke-permission r app/ --prefix')).code).toBe(0)
  expect((await run('role revoke-permission r app/')).err).toContain('PermissionNotGranted')
  expect((await run('role grant-permission r read a b --prefix')).code).toBe(2)
  expect((await run('role grant-permission r look a')).code).toBe(2)
  expect((await runInHarness(['role', 'grant-permission', 'r', 'read', ''], { node, time: world.time })).code).toBe(2)
  expect(await run('role grant-permission r read app/*')).toMatchObject({
    code: 0,
    out: expect.stringContaining('read') as string,
    err: expect.stringContaining('nitrostate role grant-permission r read app/ --prefix\n') as string,
  })
  const unset = ['role', 'grant-permission', 'r', 'read', '', '--prefix']
  expect(await runInHarness(unset, { node, time: world.time })).toMatchObject({
    code: 2,
    err: expect.stringContaining('--all'),
  })
  expect((await run('role grant-permission r read --all')).code).toBe(0)
  expect((await run('role revoke-permission r --all')).code).toBe(0)
  expect((await run('role list -o value')).out).toBe('app\nr\n')
  expect((await run('role delete r')).code).toBe(0)
})

test('roles get the right to call services, which is shown as it is typed', async () => {
  expect((await run('role add caller')).code).toBe(0)
  const all = ['shop', 'shop/billing', 'shop/billing/refund']
  for (const what of all) expect((await run(`role grant-permission caller read ${what} --service`)).code).toBe(0)
  expect((await run('role grant-permission caller read Shop/Billing/Billing.Refund --service')).code).toBe(0)
  const { out } = await run('role get caller')
  expect(out.match(/shop\S* --service/g)).toEqual(all.map((what) => `${what} --service`))
  expect(JSON.parse((await run('role get caller -o json')).out)).toMatchObject([
    { access: 'read', key: '\0nshop/calls/', rangeEnd: '\0nshop/calls0', service: 'shop' },
    { access: 'read', key: '\0nshop/calls/billing/', rangeEnd: '\0nshop/calls/billing0', service: 'shop/billing' },
    { access: 'read', key: '\0nshop/calls/billing/refund', service: 'shop/billing/refund' },
    { access: 'read', key: '\0nshop/services/', rangeEnd: '\0nshop/services0' },
    { access: 'read', key: '\0nshop/services/billing/', rangeEnd: '\0nshop/services/billing0' },
  ])
  expect((await run('role revoke-permission caller shop/billing --service')).code).toBe(0)
  expect((await run('role get caller')).out).not.toContain('shop/billing --service')
  expect(await run('role grant-permission caller write shop/billing --service')).toMatchObject({
    code: 2,
    err: expect.stringContaining('there is only "read", the right to call, and no "write"') as string,
  })
  for (const wrong of ['shop/billing/refund/all', 'shop/9', 'shop/billing/', '/billing'])
    expect(await run(`role grant-permission caller read ${wrong} --service`)).toMatchObject({
      code: 2,
      err: expect.stringContaining('InvalidArgument') as string,
    })
  expect((await run('role grant-permission caller read shop --service --prefix')).code).toBe(2)
  expect((await run('role delete caller')).code).toBe(0)
})

test('permissions come in force and out of it', async () => {
  expect((await run('auth enable')).err).toMatch(/RootUserNotFound.*\nhint: .*"nitrostate user add root"/)
  await run('user add root', { input: 'secret' })
  await run('user grant-role root root')
  expect(await run('auth enable')).toMatchObject({ code: 0, out: '' })
  expect(JSON.parse((await run('auth status -o json')).out)).toMatchObject({ enabled: true })
  expect((await run('auth disable')).code).toBe(0)
  expect((await run('auth status -o value')).out).toBe('false\n')
})

test('a user to log in as needs a password from the environment', async () => {
  const as = (args: string, environment: Record<string, string>): Promise<Outcome> => run(args, { environment })
  expect(await as('get k --user ada', {})).toMatchObject({ code: 2, connections: [] })
  expect(await as('get k', { NITROSTATE_USER: 'ada' })).toMatchObject({ code: 2, connections: [] })
  const likeEtcdctl = await as('get k --user ada:king', {})
  expect(likeEtcdctl.err).toContain('set NITROSTATE_PASSWORD, and give only the name: --user ada\n')
  const given = await as('get k --user ada', { NITROSTATE_PASSWORD: 'king', NITROSTATE_USER: 'other' })
  expect(given.logins).toEqual(['ada king'])
  expect((await as('get k', { NITROSTATE_PASSWORD: 'king' })).logins).toEqual([''])
})
