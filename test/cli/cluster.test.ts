import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import type { MemberInfo } from '../../src/api/index.ts'
import { nodeStatus, runInHarness } from './harness.ts'
import type { HarnessOptions } from './harness.ts'
import { compareHashes } from '../../src/cli/index.ts'

const endpoints = ['--endpoints', 'a:1,b:2']

test('status asks each endpoint by itself and tells of those that are away', async () => {
  const admin = { status: async () => nodeStatus() }
  const { code, out, err, connections } = await runInHarness(['status', ...endpoints], { admin, down: ['b:2'] })
  expect(code).toBe(0)
  expect(connections).toEqual([['a:1'], ['b:2']])
  expect(out).toBe(
    'ENDPOINT  NAME  ROLE    READY  LEADER  TERM  COMMIT  APPLIED  REVISION  KEYS  UPTIME\n' +
      'a:1       n1    leader  yes    n1         2      10       10         5     3  1m\n' +
      'b:2       -     away    no     -          -       -        -         -     -  -\n',
  )
  expect(err).toBe('b:2: Unavailable: cannot reach b:2\n')
})

test('status names a dead member that others know, and says which members it did not ask', async () => {
  const members = async (): Promise<MemberInfo[]> => ['a:1', 'b:2', 'c:3'].map((at, id) => member(`n${id + 1}`, at))
  const admin = { status: async () => nodeStatus(), members }
  const { out, err } = await runInHarness(['status', ...endpoints], { admin, down: ['b:2'] })
  expect(out).toMatch(/^b:2 +n2 +away +no /m)
  expect(err).toContain('Not asked: n3; --cluster asks all members.\n')
})

test('status --check exits with 5 unless every node answers and is ready', async () => {
  const status = (ready: boolean) => ({ status: async () => nodeStatus({ ready }) })
  const check = async (options: Parameters<typeof runInHarness>[1]): Promise<number> =>
    (await runInHarness(['status', '--check', ...endpoints], options)).code
  expect(await check({ admin: status(true) })).toBe(0)
  expect(await check({ admin: status(false) })).toBe(5)
  expect(await check({ admin: status(true), down: ['b:2'] })).toBe(5)
})

test('status shows programs in force where nodes have some', async () => {
  const admin = {
    status: async () => nodeStatus({ active: ['bank 1', 'flag 2'], offered: ['bank 1', 'bank 2', 'flag 2'] }),
  }
  const { out } = await runInHarness(['status', ...endpoints], { admin, down: ['b:2'] })
  expect(out).toMatch(/UPTIME {2}ACTIVE\n.* 1m {6}bank 1\n.* - {7}-\n$/)
})

test('status leaves flags to JSON: a new cluster has no column for them', async () => {
  const admin = { status: async () => nodeStatus({ active: ['flag 1'], offered: ['flag 1'] }) }
  expect((await runInHarness(['status', ...endpoints], { admin })).out).toMatch(/UPTIME\n.* 1m\n/)
  expect((await runInHarness(['status', ...endpoints, '-o', 'json'], { admin })).out).toContain('flag 1')
})

test('status shows the flags that are not in force: offered by a node, or held back', async () => {
  const flags = { active: ['flag 1'], offered: ['flag 1', 'flag 2'], heldBack: ['flag 3'] }
  const { out } = await runInHarness(['status', ...endpoints], { admin: { status: async () => nodeStatus(flags) } })
  expect(out).toMatch(/UPTIME {2}FLAGS\n.* 1m {6}flag 2 offered, flag 3 held back\n/)
})

test('status names many flags in few words, and says how an upgrade ends', async () => {
  const many = ['flag 2', 'flag 3', 'flag 4']
  const shown = (flags: object): ReturnType<typeof runInHarness> =>
    runInHarness(['status', ...endpoints], { admin: { status: async () => nodeStatus(flags) } })
  expect(await shown({ heldBack: many })).toMatchObject({
    out: expect.stringContaining('  flags 2, 3, 4 held back\n'),
    err: 'To finish the upgrade, restart the members one by one without --flags-up-to.\n',
  })
  expect(await shown({ offered: many })).toMatchObject({
    out: expect.stringContaining('  flags 2, 3, 4 offered\n'),
    err: '',
  })
})

test('status says until when an update can be rolled back, by the earliest time of any member', async () => {
  const times = [Date.UTC(2030, 0, 31, 12, 5, 59), Date.UTC(2030, 1, 1)]
  const status = async () => nodeStatus({ rollbackUntilMs: times.pop() })
  const { err } = await runInHarness(['status', ...endpoints], { admin: { status } })
  expect(err).toMatch(/^The update can be rolled back until 2030-01-31T12:05Z, .*\n.*member finish-upgrade/)
  expect(err).toContain(`member finish-upgrade ${endpoints.join(' ')}"`)
})

test('member finish-upgrade switches the flags on, and explains the answer of an older release', async () => {
  const run = (finishUpgrade) => runInHarness(['member', 'finish-upgrade', ...endpoints], { admin: { finishUpgrade } })
  const { out, err } = await run(async () => {})
  expect(out + err).toContain('The upgrade is finished')
  const refused = await run(() => Promise.reject(new NitroError('UnknownMethod', 'there is no call finishUpgrade')))
  expect(refused.err).toContain('upgrade all members first')
})

test('status advises to finish an upgrade only when it has seen that all members are upgraded', async () => {
  const upgraded = nodeStatus({ version: '0.10.0', heldBack: ['flag 27'] })
  const nodes = [nodeStatus({ name: 'n2', version: '0.9.0' }), upgraded]
  const mixed = await runInHarness(['status', ...endpoints], { admin: { status: async () => nodes.pop() ?? upgraded } })
  expect(mixed.err).toContain('Once all members are ready and upgraded, restart')
  const status = async (): Promise<typeof upgraded> => upgraded
  const members = async (): Promise<MemberInfo[]> => ['a:1', 'b:2', 'c:3'].map((at, id) => member(`n${id + 1}`, at))
  for (const unseen of [{ admin: { status }, down: ['b:2'] }, { admin: { status, members } }])
    expect((await runInHarness(['status', ...endpoints], unseen)).err).toContain(
      'Once all members are ready and upgraded, restart',
    )
})

test.each([[['flag 8']], [['flag 24', 'flag 25', 'flag 26']]])(
  'status does not take %j for an upgrade that is to be finished',
  async (heldBack) => {
    const { err } = await runInHarness(['status', ...endpoints], {
      admin: { status: async () => nodeStatus({ heldBack }) },
    })
    expect(err).toBe('')
  },
)

test('status names members that are proven to lie, each once', async () => {
  const evidence = [
    { member: 'n4', view: 812, votes: ['finalize', 'nullify'] },
    { member: 'n3', view: 7, votes: ['notarize', 'notarize'] },
  ] as const
  const admin = { status: async () => nodeStatus({ evidence }) }
  const { err } = await runInHarness(['status', ...endpoints], { admin })
  expect(err.split('\n').filter((line) => line.includes('lies'))).toEqual([
    'n4 lies: in view 812 it has signed finalize and nullify.',
    'n3 lies: in view 7 it has signed notarize for two blocks.',
  ])
  const { out } = await runInHarness(['status', ...endpoints, '-o', 'json'], { admin })
  expect(JSON.parse(out)[0].evidence).toEqual(evidence)
})

test('status as JSON has every fact, and an error where a node is away', async () => {
  const admin = { status: async () => nodeStatus() }
  const { out } = await runInHarness(['status', ...endpoints, '-o', 'json'], { admin, down: ['b:2'] })
  expect(JSON.parse(out)).toEqual([
    { endpoint: 'a:1', ...nodeStatus() },
    { endpoint: 'b:2', error: 'Unavailable: cannot reach b:2' },
  ])
})

test('status exits with 5 when nobody answers', async () => {
  const { code, out } = await runInHarness(['status', ...endpoints], { down: ['a:1', 'b:2'] })
  expect({ code, out }).toEqual({ code: 5, out: '' })
})

test('when nobody answers, what asks every node says how to go on', async () => {
  for (const command of ['status', 'health', 'hash']) {
    const ask = async (down: string[]): Promise<string> =>
      (await runInHarness([command, ...endpoints], { down, admin })).err
    const admin = {
      status: async () => nodeStatus(),
      hash: async () => ({ name: 'n', index: 1, revision: 1, hash: '' }),
    }
    expect(await ask(['a:1', 'b:2']), command).toMatch(
      /hint: is the cluster running at --endpoints\?.*"nitrostate dev"/,
    )
    expect(await ask(['b:2']), command).not.toContain('hint')
  }
})

const member = (name: string, address: string): MemberInfo => ({
  name,
  id: 1,
  address,
  incarnation: 'a'.repeat(32),
  role: 'voter',
  connected: true,
  leader: true,
  match: 9,
})

test('status --cluster finds all members through one endpoint', async () => {
  const admin = { status: async () => nodeStatus(), members: async () => [member('n1', 'x:1'), member('n2', 'y:2')] }
  const { connections } = await runInHarness(['status', '--cluster', '--endpoints', 'a:1'], { admin })
  expect(connections).toEqual([['a:1'], ['x:1'], ['y:2']])
})

test('health exits with 5 when one node is not healthy', async () => {
  expect((await runInHarness(['health', ...endpoints])).code).toBe(0)
  const { code, out } = await runInHarness(['health', ...endpoints, '-o', 'json'], { down: ['b:2'] })
  expect(code).toBe(5)
  expect(JSON.parse(out)).toMatchObject([
    { endpoint: 'a:1', healthy: true },
    { endpoint: 'b:2', healthy: false },
  ])
})

test('hashes are compared only at equal indexes', () => {
  const at = (index: number, hash: string): { name: string; index: number; revision: number; hash: string } => ({
    name: 'n',
    revision: 1,
    index,
    hash,
  })
  expect(compareHashes([at(1, 'x'), at(1, 'x'), at(2, 'z')])).toBe('agree')
  expect(compareHashes([at(1, 'x'), at(1, 'y')])).toBe('differ')
  expect(compareHashes([at(1, 'x'), at(2, 'y')])).toBe('not comparable')
})

test('hash exits with 1 when states differ', async () => {
  let calls = 0
  const admin = { hash: async () => ({ name: 'n', index: 7, revision: 3, hash: String(calls++) }) }
  const { code, err } = await runInHarness(['hash', ...endpoints], { admin })
  expect(code).toBe(1)
  expect(err).toContain('DIFFER')
})

test('member list leaves incarnations to JSON', async () => {
  const admin = { members: async () => [member('n1', 'x:1')], status: async () => nodeStatus() }
  const table = await runInHarness(['member', 'list'], { admin })
  expect(table.out).toBe(
    'NAME  ID  ADDRESS  ROLE   LEADER  CONNECTED  MATCH\nn1     1  x:1      voter  yes     yes            9\n',
  )
  const json = await runInHarness(['member', 'list', '-o', 'json'], { admin })
  expect(JSON.parse(json.out)).toEqual([member('n1', 'x:1')])
})

test('member changes pass their arguments on and say what comes next', async () => {
  const calls: unknown[] = []
  const admin = {
    addMember: async (name: string, address: string) => void calls.push(['add', name, address]),
    promoteMember: async (name: string) => void calls.push(['promote', name]),
    removeMember: async (name: string) => void calls.push(['remove', name]),
    updateMember: async (name: string, address: string) => void calls.push(['update', name, address]),
    replaceMember: async (name: string, address?: string) => void calls.push(['replace', name, address]),
    members: async () => [{ ...member('n4', 'f:6'), connected: false }],
    transferLeadership: async (to?: string) => {
      calls.push(['transfer', to])
      return 'n2'
    },
  }
  const run = (...args: string[]): ReturnType<typeof runInHarness> =>
    runInHarness([...args, '--endpoints', 'a:1'], { admin })
  const added = await run('member', 'add', 'n4', 'd:4')
  expect(added.err).toContain('nitrostate server --name n4 --data-dir data/n4 --listen d:4 --join a:1')
  await run('member', 'promote', 'n4')
  expect((await run('member', 'update', 'n4', 'g:7')).err).toContain(
    'start it on its own data directory with --listen g:7',
  )
  await run('member', 'remove', 'n4')
  const replaced = await run('member', 'replace', 'n4')
  expect(replaced.err).toContain('--data-dir DIR --listen f:6 --join a:1')
  await run('member', 'replace', 'n4', 'e:5')
  expect((await run('transfer', '-o', 'value')).out).toBe('n2\n')
  expect(calls).toEqual([
    ['add', 'n4', 'd:4'],
    ['promote', 'n4'],
    ['update', 'n4', 'g:7'],
    ['remove', 'n4'],
    ['replace', 'n4', undefined],
    ['replace', 'n4', 'e:5'],
    ['transfer', undefined],
  ])
})

test('a person needs --force to replace a member that is connected, a script does not', async () => {
  const replaced: string[] = []
  const replace = async (now: Partial<MemberInfo>, flags: string[] = [], isWatched = true): Promise<string> => {
    const admin = {
      members: async () => [{ ...member('n2', 'b:2'), ...now }],
      replaceMember: async (name: string) => void replaced.push(name),
    }
    const { code, err } = await runInHarness(['member', 'replace', 'n2', ...flags], { admin, watched: isWatched })
    return `${code} ${err.split('\n')[0]}`
  }
  expect(await replace({})).toMatch(/^2 error: InvalidArgument: n2 is running at b:2 and connected .*--force/)
  expect(replaced).toEqual([])
  // Three cases: the member has stopped; its slot is reserved but unclaimed; the operator forces the replacement.
  const next = '0 Now start the node; DIR is its usual data directory, which must be empty:'
  expect(await replace({ connected: false })).toBe(next)
  expect(await replace({ incarnation: '' })).toBe(next)
  expect(await replace({}, ['--force'])).toBe(next)
  expect(await replace({}, [], false)).toBe(next)
  expect(replaced).toHaveLength(4)
})

test('a member that is not there exits with 3', async () => {
  const admin = {
    async removeMember() {
      throw new NitroError('MemberUnknown', 'no member "n9"')
    },
  }
  expect((await runInHarness(['member', 'remove', 'n9'], { admin })).code).toBe(3)
})

test('a member that is gone already can still be named as stolen', async () => {
  const admin = {
    async removeMember() {
      throw new NitroError('MemberUnknown', 'no member "n9"')
    },
  }
  let replaced = 0
  const node = { trust: { replaceAuthority: async () => void replaced++ } } as unknown as NonNullable<
    HarnessOptions['node']
  >
  const { code, err } = await runInHarness(['member', 'remove', 'n9', '--stolen'], { admin, node })
  expect([code, replaced]).toEqual([0, 1])
  expect(err).toContain('If n9 is mistyped')
})
