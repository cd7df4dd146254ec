import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import type { Admin, MemberInfo, NodeStatus } from '../../src/api/index.ts'
import { nodeStatus, runInHarness } from './harness.ts'

const tableOf = (addresses: readonly string[]): MemberInfo[] =>
  addresses.map((address, at) => ({
    name: `n${at + 1}`,
    id: at + 1,
    address,
    incarnation: 'i',
    role: 'voter',
    connected: true,
    leader: false,
    match: undefined,
  }))
const addresses = ['a:1', 'b:2', 'c:3', 'd:4']
const against = (member: string) => ({ evidence: [{ member, view: 7, votes: ['finalize', 'nullify'] as const }] })

function statusAt(endpoint: string, facts: object = {}): NodeStatus {
  const name = `n${endpoint.at(-1)}`
  return nodeStatus({ name, leader: name, evidence: [], quorum: { members: 4, needed: 3, connected: 4 }, ...facts })
}

interface Case {
  /** Part of the status of n1, which is asked first, and of every process that is no member. */
  readonly lie?: object
  readonly liar?: Partial<Admin>
  readonly honest?: Partial<NodeStatus>
  readonly endpoints?: readonly string[]
  readonly down?: readonly string[]
  readonly mayList?: boolean
}

function run(line: string, { lie, liar, honest, endpoints = addresses, down = [], mayList = true }: Case = {}) {
  const members = async () => (mayList ? tableOf(addresses) : Promise.reject(new NitroError('UserEmpty', 'log in')))
  const adminAt = (endpoint: string) =>
    addresses.indexOf(endpoint) > 0
      ? { members, status: async () => statusAt(endpoint, honest) }
      : { members, status: async () => statusAt(endpoint, lie), ...liar }
  return runInHarness([...line.split(' '), '--endpoints', endpoints.join()], { adminAt, down })
}

const summary = 'BFT, view 2: a quorum is 3 of 4, so 1 may be Byzantine or down.\n'
const unconfirmed = 'n1 reports evidence that too few members confirm, so it may be false.\n'

test('status shows views and the quorum in place of four leaders', async () => {
  const { code, out, err } = await run('status', { lie: { role: 'candidate', leader: '' } })
  expect(out.split('\n').slice(0, 3)).toEqual([
    'ENDPOINT  NAME  ROLE   READY  QUORUM  VIEW  COMMIT  APPLIED  REVISION  KEYS  UPTIME',
    'a:1       n1    voter  yes    no         2      10       10         5     3  1m',
    'b:2       n2    voter  yes    yes        2      10       10         5     3  1m',
  ])
  expect({ code, err }).toEqual({ code: 0, err: summary })
  expect((await run('status', { honest: { leader: '' } })).err).toContain('too few members reach each other')
})

test('the output for scripts keeps its fields, and a member adds none of its own', async () => {
  const { out, err } = await run('status -o json', { lie: { endpoint: 'b:2', error: 'down', large: 1n } })
  expect(JSON.parse(out)).toEqual(addresses.map((endpoint) => ({ endpoint, ...statusAt(endpoint) })))
  expect(err).toBe('')
  expect((await run('status -o value')).out).toBe('leader\n'.repeat(4))
  expect(JSON.parse((await run('member list -o json')).out)).toEqual(tableOf(addresses))
})

test('member list shows each view and the confirmed evidence, whatever table the answering member has', async () => {
  const members = async () => tableOf(addresses).map((one) => ({ ...one, connected: false }))
  const { out, err } = await run('member list', { honest: against('n1'), lie: against('n2'), liar: { members } })
  expect(out.split('\n').slice(0, 3)).toEqual([
    'NAME  ID  ADDRESS  ROLE   QUORUM  CONNECTED  VIEW  EVIDENCE',
    'n1     1  a:1      voter  yes     yes           2  yes',
    'n2     2  b:2      voter  yes     yes           2  no',
  ])
  expect(err).toBe(`${summary}n1 lies: in view 7 it has signed finalize and nullify.\n${unconfirmed}`)
})

test('one member cannot accuse another by repeating itself, or by calling the cluster small', async () => {
  const { evidence } = against('n2')
  const lie = { evidence: [...evidence, ...evidence], quorum: { members: 1, needed: 1, connected: 1 } }
  const liar = { members: async () => tableOf(['a:1']) }
  expect((await run('status', { lie, liar })).err).toBe(summary + unconfirmed)
  for (const more of [{ mayList: false }, { down: addresses.slice(1) }, { endpoints: ['a:1', 'a:1', 'b:2'] }]) {
    expect((await run('status', { lie, liar, ...more })).err).not.toContain('n2 lies')
  }
})

test('with --cluster, a member cannot pass processes of its own off as the other members', async () => {
  const liar = { members: async () => tableOf(['a:1', 'a:2', 'a:3', 'a:4']) }
  for (const lie of [against('n2'), { evidence: undefined, ready: false, waiting: 'it is broken' }]) {
    const { out, err } = await run('status --cluster', { lie, liar })
    expect(out.match(/^\w:\d/gm)).toEqual(addresses)
    expect(err).not.toContain('n2')
  }
})

test('the evidence of the only member that was asked is shown as its word', async () => {
  const { err } = await run('status', { honest: against('n1'), endpoints: ['b:2'] })
  expect(err).toContain('According to n2, n1 lies: in view 7 it has signed finalize and nullify.\n')
})

test('a member that claims to be far ahead decides nothing about views, shortages and draws', async () => {
  const shortages = [{ member: 'n2', memberId: 2, resource: 'disk', blocksGrowth: true }] as const
  const space = { bytes: 1, keys: 1, historyBytes: 0, quotaBytes: 0, quotaKeys: 0, reachedQuotas: [], shortages }
  const draws = { hasShare: true, holders: [], threshold: 2, unable: '' }
  expect((await run('status', { lie: { term: 1e12, appliedIndex: 1e12, space, draws } })).err).toBe(summary)
  expect((await run('status', { honest: { space } })).err).toContain('n2 is short of disk space')
})

test('a member cannot report under the name of another', async () => {
  const lie = { name: 'n2', ready: false, waiting: 'it is broken' }
  expect((await run('status', { lie })).err).toBe(`${summary}n1 is not ready: it is broken\n`)
  expect((await run('status', { lie, mayList: false })).err).toBe(`${summary}a:1 is not ready: it is broken\n`)
})

test('no value of any field breaks the output or reaches the terminal as a control character', async () => {
  const text = `\x1b[2J\nn2 lies: ${'x'.repeat(100_000)}`
  const fields = [...Object.keys(statusAt('a:1')), 'heldBack', 'draws', 'space', 'disk', 'memory', 'methods']
  const cases: Case[] = [
    ...fields.flatMap((field) =>
      [null, text, [text], [{}]].map((value) => ({ lie: { ready: false, [field]: value } })),
    ),
    { liar: { status: () => Promise.reject(new NitroError('Internal', text)) } },
  ]
  for (const one of cases) {
    const { code, out, err } = await run('status', one)
    expect(code, err).toBe(0)
    expect(out).toMatch(/^b:2 +n2 +voter +yes /m)
    expect(out + err).not.toMatch(/\x1b|^n2 lies/m)
    expect((out + err).length).toBeLessThan(5000)
  }
})

test('a malformed status counts as no answer', async () => {
  const { code, err } = await run('status --check', { lie: { evidence: [null] } })
  expect(err).toContain("a:1: MalformedFrame: the node's answer has no valid evidence\n")
  expect(code).toBe(5)
})
