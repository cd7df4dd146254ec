/** The bounds on what one member writes unsigned while signatures are required. */
import { expect, test } from 'vitest'
import { emptyBytes, encodeValue, latin1 } from '../../../base/index.ts'
import { encodeGroupAt, encodeStreamSet } from '../../../execution/format/stream-set-codec.ts'
import {
  auditStream,
  encodeAppendArgs,
  encodeMoveArgs,
  encodeRangeArgs,
  flagsUpTo,
  trustFields,
} from '../../../execution/index.ts'
import { bytesOf, codeOf, payloadOf, put, sessionId } from '../harness.ts'
import { SignedHarness, keyOf, read } from './harness.ts'

const audit = bytesOf(auditStream)
const byte = Uint8Array.of(1)
const authority = { certificate: byte, key: byte, signingKey: emptyBytes, required: false, seals: [] }
const sealFor = (member, secret = byte) => ({ keys: new Uint8Array(64).fill(member), secret })

class Cluster extends SignedHarness {
  constructor(lastFlag = 18) {
    super({ flags: flagsUpTo(lastFlag, 'bft') })
    payloadOf(this.send('found', { ...authority, epoch: 1, seals: [sealFor(8)] }))
    this.requireSignatures()
  }

  send(method, args) {
    return this.unsigned('owner', 'nitro trust', method, encodeValue(args))
  }

  issue(more = {}) {
    return this.send('issued', { holder: 'user/ada', basis: 0, endMs: 9e15, ...more })
  }

  device(more = {}) {
    return trustFields(payloadOf(this.issue(more))).count('device')
  }

  revoke(device) {
    return codeOf(this.as('root', 'nitro trust', 'revokeDevice', encodeValue({ user: 'ada', device: String(device) })))
  }

  append(bytes) {
    this.nowMs += 1000
    return codeOf(
      this.unsigned('owner', 'nitro streams', 'append', encodeAppendArgs(audit, [{ value: new Uint8Array(bytes) }])),
    )
  }

  get sealed() {
    return this.machine.trust.sealedFor.map(([member]) => member)
  }
}

test.each([
  [18, 'UserNotFound'],
  [17, 'ok'],
])('up to flag %i, a certificate for no user gets %s', (flag, code) => {
  const cluster = new Cluster(flag)
  expect(['user/eve', 'else/ada', 'user/ada'].map((holder) => codeOf(cluster.issue({ holder })))).toEqual([
    code,
    code,
    'ok',
  ])
})

test.each([
  [18, [2]],
  [17, [2, 9]],
])('up to flag %i, the secret is kept for the keys %j', (flag, kept) => {
  const cluster = new Cluster(flag)
  const seals = [sealFor(2), sealFor(9), sealFor(8, emptyBytes)]
  const lineage = { domain: 'd', secrets: byte, succession: [] }
  for (const [at, method] of ['seal', 'found', 'rotate'].entries()) {
    cluster.as('root', 'nitro trust', 'allowAuthority', encodeValue({}))
    expect(codeOf(cluster.send(method, { ...authority, epoch: at + 1, seals, lineage }))).toBe('ok')
    expect(cluster.sealed).toEqual(kept)
  }
})

test.each([
  [18, 'ok'],
  [17, 'NotFound'],
])('up to flag %i, revoking a device after many invented ones gets %s', (flag, code) => {
  const cluster = new Cluster(flag)
  const first = cluster.device()
  for (let left = 260; left > 0; left--) cluster.device()
  expect(cluster.machine.trust.holders.get('user/ada').devices).toHaveLength(256)
  expect(cluster.revoke(first)).toBe(code)
})

test('a device with a key enters a full list, and stays there whatever expiry a member states', () => {
  const cluster = new Cluster()
  for (let left = 256; left > 0; left--) cluster.device()
  const device = cluster.device({ key: keyOf('ada'), endMs: 0 })
  cluster.flush()
  cluster.restart()
  cluster.nowMs = 1000
  cluster.device()
  expect(cluster.revoke(device)).toBe('ok')
  expect(cluster.machine.trust.isKeyOf('ada', keyOf('ada'))).toBe(false)
})

test('a member cannot choose the number of the device that has a key', () => {
  const cluster = new Cluster()
  for (const field of ['device', 'basis'])
    expect(codeOf(cluster.issue({ key: keyOf('ada'), [field]: 2e15 }))).toBe('InvalidArgument')
})

test.each([
  [18, 'ok'],
  [17, 'NoSpace'],
])('up to flag %i, writes after audit events of the size of the quota get %s', (flag, code) => {
  const cluster = new Cluster(flag)
  cluster.as('root', 'nitro cluster', 'configure', encodeValue({ quotaBytes: 500_000 }))
  expect([cluster.append(499_000), cluster.append(600_000)]).toEqual(['ok', code])
  expect(cluster.codes('ada', put('a', 'x'.repeat(2000), cluster.next('ada')))).toEqual([`${code}!`])
})

test('the audit stream takes events while retention works, and stops growing when a group holds them back', () => {
  const cluster = new Cluster()
  const streams = (method, args) => payloadOf(cluster.as('root', 'nitro streams', method, args))
  const flood = () => Array.from({ length: 4 }, () => cluster.append(1_000_000))
  streams('set', encodeStreamSet(audit, { partitions: 0, retainBytes: 1000, retainMs: 0 }))
  expect(flood()).toEqual(['ok', 'ok', 'ok', 'ok'])
  streams('move', encodeMoveArgs({ stream: audit, group: byte, begin: 1 }))
  streams('retainBacklog', encodeGroupAt(audit, byte, 1))
  expect(flood()).toEqual(['ok', 'ok', 'LimitExceeded', 'LimitExceeded'])
})

test.each([
  [18, 127],
  [17, 130],
])('up to flag %i, %i unsigned sessions can each keep an answer of 1 MiB', (flag, count) => {
  const { sessions } = new Cluster(flag).machine
  const answer = new Uint8Array(1 << 20)
  for (let id = 1; id <= 130; id++) {
    sessions.add(latin1(sessionId(id)), sessions.uses)
    for (const seq of [1, 2])
      sessions.answer(sessions.admit(sessionId(id), { sessionAt: 0, seq, answeredUpTo: seq - 1 }), seq, answer)
  }
  expect(sessions.count).toBe(count)
})

test('a restarted member counts the kept answers as the others do', () => {
  const cluster = new Cluster()
  const { sessions } = cluster.machine
  sessions.add(latin1(sessionId(1)), sessions.uses)
  sessions.cancel(latin1(sessionId(1)), 3)
  sessions.answer(sessions.admit(sessionId(1), { sessionAt: 0, seq: 1, answeredUpTo: 0 }), 1, 70_000)
  cluster.flush()
  cluster.restart()
  expect(cluster.machine.sessions.keptBytes).toBe(sessions.keptBytes)
  expect(sessions.keptBytes).toBeGreaterThan(0)
})

test('a verified read does not reach the keys of the product by a range that spans them', () => {
  const cluster = new Cluster()
  cluster.addRole('all', '\0', '\0')
  cluster.addUser('eve', 'all')
  const range = read('kv', 'range', encodeRangeArgs({ start: Uint8Array.of(0), end: byte, limit: 0 }))
  expect(['eve', 'ada'].flatMap((user) => cluster.codes(user, range))).toEqual(['PermissionDenied', 'ok'])
})
