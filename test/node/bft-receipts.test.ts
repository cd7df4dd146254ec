/** Members take signed frames and make receipts, which are then verified offline. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest'
import { emptyBytes, encodeValue, hex, utf8 } from '../../base/index.ts'
import { decodeResult, encodeSignatureRule, encodeSignedOpenArgs, maxCommandBytes } from '../../execution/index.ts'
import { decodeReceiptedAnswer } from '../../src/proofs/index.ts'
import { portablePorts } from '../../src/proofs/portable.ts'
import { changeText, withSignatures } from '../../src/proofs/signed-change.ts'
import { verifyReceipt } from '../../src/proofs/verify-receipt.ts'
import { AuditRecorder } from '../../src/node/admin/audit-recorder.ts'
import { withFrameAudit } from '../../src/node/admin/frame-audit.ts'
import { Divergence } from '../../src/replica/divergence/divergence.ts'
import { Receipts } from '../../src/replica/simplex/receipts.ts'
import { nodeKeys } from '../../src/disk/index.ts'
import { runInHarness } from '../cli/harness.ts'
import { call, codeOf, numbered, put, sessionId } from '../execution/harness.ts'
import { checkByReference } from '../proofs/reference-checker.ts'
import { signedFrame, signedGet } from '../support/frames.ts'
import { keyFor, signerFor } from '../support/signers.ts'
import { counterModule } from '../support/wasm.ts'
import { change, key } from './signed-members.ts'
import { VerifiedCluster } from './verify/cluster.ts'
import { World } from './world.ts'

afterEach(() => vi.restoreAllMocks())

/** Resolves with a member's answer to a frame, or with its error. */
function submit(node, frame) {
  return new Promise((resolve) => {
    const completed = (_, bytes) => resolve(decodeReceiptedAnswer(decodeResult(bytes).payload))
    node.replica.submit(frame, { completed, failed: (_, error) => resolve(error) }, 0)
  })
}

async function order({ admin }, content) {
  const { clusterId, epoch } = await admin.card()
  const text = changeText({ clusterId, epoch, leaving: [], joining: [], ...content })
  await admin.changeMembers(withSignatures(text, [{ key: key.publicKeys.subarray(0, 32), signature: key.sign(text) }]))
}

describe('a member', () => {
  const cluster = new VerifiedCluster()
  const send = (commands, user) => submit(cluster.node, signedFrame(cluster.signer.clusterId, commands, user))
  const codesOf = ({ outcomes }) => outcomes.map(({ result }) => codeOf(result))
  beforeAll(() => cluster.form())
  afterAll(() => cluster.stop())

  test('answers more frames than a batch holds, each with two signatures', async () => {
    const answers = await Promise.all(Array.from({ length: 150 }, () => send([signedGet('k'), signedGet('l')])))
    expect(new Set(answers.map((one) => `${one.head.signatures.length} ${codesOf(one).join()}`))).toEqual(
      new Set(['2 ok,ok']),
    )
    expect(Math.max(...answers.map(({ head }) => head.leaves))).toBeLessThanOrEqual(128)
  })

  test('keeps out all that voters would refuse, and names the command', async () => {
    const { clusterId } = cluster.signer
    const good = signedFrame(clusterId, [signedGet('k')])
    expect(await submit(cluster.node, signedFrame(new Uint8Array(32), [signedGet('k')]))).toMatchObject({
      code: 'AuthFailed',
      executed: 'no',
    })
    expect(await submit(cluster.node, good.subarray(0, -1))).toMatchObject({ code: 'MalformedFrame' })
    const half = put('k', new Uint8Array(maxCommandBytes / 2), numbered(1, 1))
    expect((await send([half, half])).code).toBe('RequestTooLarge')
    for (const [inner, code] of [
      [good, 'InvalidArgument'],
      [Uint8Array.of(0, 1, 99), 'UnsupportedFormat'],
      [call('system', 'activate', emptyBytes), 'InvalidArgument'],
      [call('nitro draws', 'settle', emptyBytes), 'ProtocolMismatch'],
      [call('nitro cluster', 'setFuel', new Uint8Array(80)), expect.any(String)],
    ])
      expect(await send([signedGet('k'), inner])).toMatchObject({ code, details: { command: 1 } })
  })

  test('gets no receipt for a frame that it slips past its own checks', async () => {
    const liar = new VerifiedCluster()
    await liar.form()
    const heard = []
    const owner = { completed: () => heard.push('answered'), failed: () => undefined }
    liar.nodes[0].replica.group.proposals.submit(signedFrame(new Uint8Array(32), [signedGet('k')]), owner, 0)
    liar.nodes[0].replica.group.ordering.wake()
    await liar.world.pass(1_000)
    await liar.node.store.put('k', 'v')
    expect(heard).toEqual([])
    await liar.stop()
  })

  test('validates a signed deploy, unless the machine will refuse its signer', async () => {
    const deploy = (seq, module, methods) =>
      call('nitro modules', 'deploy', encodeValue({ name: 'p', module, methods, delayMs: 1 }), numbered(1, seq))
    await send([call('session', 'open', encodeSignedOpenArgs(sessionId(1), 0))])
    const refused = { code: 'InvalidModule', details: { command: 0 } }
    expect(await send([deploy(1, Uint8Array.of(1), [])])).toMatchObject(refused)
    expect(await send([deploy(1, counterModule(), ['other'])])).toMatchObject(refused)
    expect(codesOf(await send([deploy(1, Uint8Array.of(1), [])], 'eve'))).toEqual(['AuthFailed'])
    await using client = await cluster.connect()
    await client.admin.deployProgram('counter', counterModule())
  })

  test('lets only a trickle of frames with unknown keys into the log, and users notice nothing', async () => {
    await cluster.world.pass(2_000)
    const flood = Array.from({ length: 200 }, () => send([signedGet('k')], 'eve'))
    expect(codesOf(await send([signedGet('k')]))).toEqual(['ok'])
    const outcomes = (await Promise.all(flood)).map((one) => one.code ?? codesOf(one)[0])
    expect(new Set(outcomes)).toEqual(new Set(['AuthFailed', 'Overloaded']))
    expect(outcomes.filter((code) => code === 'AuthFailed').length).toBeLessThan(70)
    await cluster.world.pass(2_000)
    expect(codesOf(await send([signedGet('k')], 'eve'))).toEqual(['AuthFailed'])
  })

  test('says "maybe" if the others do not sign', async () => {
    vi.spyOn(Receipts.prototype, 'message').mockReturnValue()
    expect(await send([signedGet('k')])).toMatchObject({ code: 'Unavailable', executed: 'maybe' })
  })

  test('signs nothing while its state is in doubt', async () => {
    const received = vi.spyOn(Receipts.prototype, 'message')
    await cluster.world.pass(100)
    received.mockClear()
    vi.spyOn(Divergence.prototype, 'isInDoubt', 'get').mockReturnValue(true)
    expect(await send([signedGet('k')])).toMatchObject({ code: 'Unavailable', executed: 'maybe' })
    await cluster.world.pass(100)
    expect(received).not.toHaveBeenCalled()
  })

  test('audits signed commands under their user, but not under a name that is only claimed', async () => {
    const acted = vi.spyOn(AuditRecorder.prototype, 'acted')
    await using client = await cluster.connect()
    await client.auth.roleAdd('clerk')
    await client.auth.roleAdd('clerk').catch(() => undefined)
    const frame = signedFrame(cluster.signer.clusterId, [call('auth', 'roleAdd', emptyBytes, numbered(1, 9))], 'root')
    const { replica } = cluster.node
    const parts = { auditRecorder: { acted: acted.mockReturnValue() }, replica, address: () => '' }
    await new Promise((completed) => replica.submit(frame, withFrameAudit(frame, { completed }, parts), 0))
    expect(acted.mock.calls.map(([{ act, by, outcome, user }]) => `${user} ${by} ${act} ${outcome}`)).toEqual([
      'ada signature auth.roleAdd done',
      'ada signature auth.roleAdd RoleExists',
      ' nothing auth.roleAdd AuthFailed',
    ])
  })
})

test('a frame is refused on Raft', async () => {
  const world = new World()
  const node = await world.open('a', { consensus: 'raft' })
  await node.ready()
  expect(await submit(node, signedFrame((await node.admin.card()).clusterId, [signedGet('k')]))).toMatchObject({
    code: 'ProtocolMismatch',
  })
  await node.close()
  world.stop()
})

test('scheduled backups go on while signatures are required, and a restart makes no extra one', async () => {
  const cluster = new VerifiedCluster()
  const { world } = cluster
  const backup = { dir: 'backups', everyMs: 20_000, keep: 100 }
  const operator = hex(key.publicKeys.subarray(0, 32))
  world.usual = { consensus: 'bft', operator, tickMs: 200, backup }
  const [node] = await world.form('a')
  await keyFor(node, 'root', { role: 'root' })
  await node.auth.enable()
  await order(node, { orders: [call('auth', 'requireSignatures', encodeSignatureRule({ isRequired: true }))] })
  const sinceMs = world.time.wallMs()
  await world.until(
    () => node.status().backup?.last?.timeMs > sinceMs + 1_000 || world.time.wallMs() > sinceMs + 30_000,
  )
  const { file } = node.status().backup.last
  const files = await world.disk('a').list('backups')
  expect(files).toContain(file)
  await node.close()
  cluster.nodes = await world.form('a')
  await world.pass(3_000)
  expect([cluster.nodes[0].status().backup.last.file, await world.disk('a').list('backups')]).toEqual([file, files])
  await cluster.stop()
})

describe('a receipt', () => {
  const kept = {}
  let clusterId

  beforeAll(async () => {
    const cluster = new VerifiedCluster()
    await cluster.form()
    clusterId = hex(cluster.signer.clusterId)
    const all = new Map()
    const client = await cluster.connect({ onReceipt: (receipt, { signal }) => all.set(signal, receipt) })
    const keep = async (name, request) => {
      const { signal } = new AbortController()
      await request({ signal }).catch(() => undefined)
      kept[name] = all.get(signal)
    }
    await keep('early', (options) => client.store.put('k', 'first', options))
    const e = await cluster.world.open('e', { join: ['b:1'] })
    cluster.nodes.push(e)
    await change(cluster.node, { joining: [e], leaving: ['a'] })
    await e.ready()
    const f = await cluster.world.open('f', { join: ['b:1'] })
    cluster.nodes.push(f)
    await order(cluster.node, {
      joining: [{ ...(await f.admin.card()), address: f.address }],
      leaving: ['c'],
      fuel: 1e9,
    })
    await f.ready()
    await client.store.get('k')
    await Promise.all([
      client.store.put('before', '1'),
      keep('late', (options) => client.store.put('orders/7', 'paid', options)),
      client.store.put('after', '1'),
    ])
    await keep('read', (options) => client.store.get('orders/7', options))
    await keep('refused', (options) => client.store.put('k', 'v', { ...options, lease: 77 }))
    await client.close()
    await cluster.stop()
  })

  test('proves a write and a read after two changes of members', () => {
    const late = verifyReceipt(kept.late, { clusterId, minEpoch: 2 })
    const args = { key: utf8('orders/7'), value: utf8('paid') }
    expect(late).toMatchObject({ clusterId, epoch: 2, user: 'ada', kind: 'write', method: 'put', args, isFinal: true })
    expect(late.publicKey).toBe(hex(signerFor('ada').publicKey))
    const record = { ...args, modRevision: late.result.revision }
    expect(verifyReceipt(kept.read, { clusterId })).toMatchObject({ kind: 'read', method: 'get', result: { record } })
  })

  test('is what the reference describes', () => {
    for (const receipt of [kept.early, kept.late])
      expect(verifyReceipt(receipt, { clusterId })).toMatchObject(
        checkByReference(receipt, Buffer.from(clusterId, 'hex')),
      )
  })

  test('is refused with any byte changed, added or missing', () => {
    // The portable check would take minutes here.
    const known = new Map()
    vi.spyOn(portablePorts, 'verify').mockImplementation((...args) => {
      const name = Buffer.concat(args).toString('latin1')
      if (!known.has(name)) known.set(name, nodeKeys.verify(...args))
      return known.get(name)
    })
    const outcomeOf = (bytes) => {
      try {
        return verifyReceipt(bytes, { clusterId, allowRefusal: true }).user
      } catch (error) {
        return error.code
      }
    }
    const { late } = kept
    const changed = [...late].flatMap((byte, at) => [late.with(at, byte ^ (1 << (at % 8))), late.subarray(0, at)])
    expect(outcomeOf(late)).toBe('ada')
    expect(new Set([...changed, Uint8Array.of(...late, 0)].map(outcomeOf))).toEqual(new Set(['ReceiptInvalid']))
  })

  test('is refused for another cluster, an old epoch, and a refusal that was not asked for', () => {
    const reasonOf = (receipt, options) => {
      try {
        return verifyReceipt(receipt, { clusterId, ...options })
      } catch (error) {
        return error.details.reason ?? error.code
      }
    }
    expect(reasonOf(kept.late, { clusterId: '00'.repeat(32) })).toBe('cluster')
    expect(reasonOf(kept.early, { minEpoch: 1 })).toBe('epoch')
    expect(reasonOf(kept.refused)).toBe('refused')
    expect(reasonOf(kept.refused, { allowRefusal: true })).toMatchObject({
      error: { code: 'LeaseNotFound' },
      result: undefined,
    })
    for (const options of [
      { minEpoch: Number.NaN },
      { minimumEpoch: 1 },
      { clusterId: undefined },
      { clusterId: 'ab' },
    ])
      expect(reasonOf(kept.early, options)).toBe('InvalidArgument')
  })

  test('is checked by "trust verify" without a connection', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'nitrostate-receipt-'))
    const run = async (bytes, ...flags) => {
      await writeFile(join(folder, 'r'), bytes)
      return runInHarness(['trust', 'verify', join(folder, 'r'), ...flags])
    }
    try {
      const { code, connections, out } = await run(kept.late, '--cluster', clusterId, '-o', 'json')
      expect([code, connections]).toEqual([0, []])
      expect(JSON.parse(out)).toMatchObject({ epoch: 2, user: 'ada', args: { key: 'orders/7', value: 'paid' } })
      expect((await run(kept.refused, '--cluster', clusterId, '--allow-refusal')).out).toMatch(/refused +LeaseNotFound/)
      for (const failed of [
        await run(kept.late, '--cluster', clusterId, '--min-epoch', '3'),
        await run(kept.late.with(kept.late.length - 1, kept.late.at(-1) ^ 1), '--cluster', clusterId),
        await run(kept.refused, '--cluster', clusterId),
        await run(kept.late),
      ])
        expect([failed.code === 0, failed.out]).toEqual([false, ''])
      const asText = await run(Buffer.from(kept.late).toString(), '--cluster', clusterId)
      expect(asText.err).toMatch(/a receipt is binary.*\nhint: .*as an attachment/)
      expect((await run(kept.refused, '--cluster', clusterId)).err).toContain('add --allow-refusal')
    } finally {
      await rm(folder, { recursive: true })
    }
  })
})
