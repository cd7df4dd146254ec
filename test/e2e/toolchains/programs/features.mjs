/** Uses the features that load a package on demand, start a thread, or take values from Node's modules. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { ProgramError, connect, openNode } from 'nitrostate'
import { verifyDraw } from 'nitrostate/draws'
import { createApp, protobuf, service, type } from 'nitrostate/service'

const timeoutMs = 120_000
const methods = {
  echo: (tx, args) => structuredClone(args),
  refuse() {
    throw new ProgramError('No')
  },
}

export async function useClient(options) {
  const client = await connect({ ...options, timeoutMs, connectTimeoutMs: timeoutMs })
  const watch = client.store.watch({ prefix: 'large' })
  await watch.opened
  await client.store.put('large', Buffer.alloc(500_000, 'x'))
  const { value } = await watch[Symbol.asyncIterator]().next()
  assert.equal(value.events[0].entry.text(), 'x'.repeat(500_000))
  const note = await client.store.doc('note')
  await note.change((doc) => doc.text('body').insert(0, 'hello')).anchored()
  await note.close()
  await client.store.forgetDoc('note')
  await client.close()
  return 'the client works'
}

async function useService() {
  const cluster = await openNode({ timeoutMs })
  const echo = service('echo', { say: { input: type(), output: type() } })
  const app = createApp({ cluster }).handle(echo, { say: (input) => input })
  await app.start()
  const caller = createApp({ cluster })
  const answer = await caller.client(echo).say(structuredClone({ map: new Map([[1, 2]]) }), { timeoutMs })
  assert.equal(answer.map.get(1), 2)
  protobuf('syntax = "proto3"; message Empty {} service Echo { rpc Say (Empty) returns (Empty); }')
  for (const one of [caller, app, cluster]) await one.close()
}

/** Returns the open node, and the warnings that it has logged. */
async function useNode(options) {
  const warnings = []
  const warn = (fields, message) => warnings.push(`${message}: ${fields.reason}`)
  const logger = { debug() {}, info() {}, warn, error: warn, child: () => logger }
  const programs = [{ name: 'test', version: 1, methods }]
  const node = await openNode({ ...options, listen: '127.0.0.1:0', tls: 'on', programs, logger, timeoutMs })
  await node.ready()
  assert.equal((await node.programs.test.echo(structuredClone({ a: 1 }))).a, 1)
  await assert.rejects(node.programs.test.refuse(), /failed with No/)
  const { invite } = await node.trust.invite({ user: 'ada', role: 'root' })
  await useClient({ invite })
  await useService()
  return { node, warnings: warnings.join('\n') }
}

export async function useAll() {
  const { node, warnings } = await useNode({ dataDir: `data-${randomUUID()}` })
  assert.doesNotMatch(warnings, /no thread could be started/)
  assert.ok(verifyDraw(await node.draws.key(), 'die', await node.draws.draw('die')))
  await node.close()
  const threaded = await openNode({ thread: true, dataDir: `data-${randomUUID()}`, timeoutMs })
  await threaded.store.put('a', '1')
  assert.equal((await threaded.store.get('a')).text(), '1')
  await threaded.close()
  // The package is found and loaded, although it is no adapter.
  await assert.rejects(createApp({ records: 'x://?adapter=nitrostate/receipts' }).start(), /must export a function/)
  return 'all features work'
}

/** For a bundle that can reach no installed package. */
export async function useAlone() {
  const advice = /install nitrostate \S+ beside the bundle/
  const { node, warnings } = await useNode({})
  assert.match(warnings, advice)
  await assert.rejects(node.draws.draw('die'), advice)
  await node.close()
  await assert.rejects(openNode({ thread: true }), advice)
  await assert.rejects(openNode({ dataDir: 'data' }), /mark classic-level as external/)
  return 'all advice is given'
}
