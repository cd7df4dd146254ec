/** A replica of the scenario `read-leases`: `replica.mjs ENTRY SETTINGS`. It writes its own key, and reads and watches those of all. */
import { Socket, connect } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

const { at, keys, host, port, source, options } = JSON.parse(process.argv[3])
const nowMs = () => Number(process.hrtime.bigint() / 1000n) / 1000

const plainConnect = Reflect.get(Socket.prototype, 'connect')
Socket.prototype.connect = function (given, ...rest) {
  Object.assign(Array.isArray(given) ? given[0] : given, { localAddress: source })
  return plainConnect.call(this, given, ...rest)
}

// The node's monotonic clock stands still while the machine is said to sleep.
let sleptMs = 0
const monotonicMs = performance.now.bind(performance)
performance.now = () => monotonicMs() - sleptMs

let leased = 0
let seen = []
const metrics = {
  add: (name) => void (name === 'nitrostate_server_leased_reads_total' && leased++),
  set: () => undefined,
  observe: () => undefined,
}
const { openNode } = await import(pathToFileURL(process.argv[2]).href)
const node = await openNode({ ...options, metrics })
await node.ready({ timeoutMs: 60_000 })
const { store } = node
const scenario = connect({ host, port, noDelay: true }).on('close', () => process.exit())
const tell = (message) => scenario.write(`${JSON.stringify(message)};\n`)

/** Resolves with whether the call has given a revision. */
async function record(kind, key, call) {
  const beganMs = nowMs()
  const revision = await call().catch(() => undefined)
  if (revision !== undefined) seen.push({ replica: at, kind, key, revision, beganMs, endedMs: nowMs() })
  return revision !== undefined
}

function read(key, consistency = 'leased') {
  const get = async () => (await store.get(`k/${key}`, { consistency }))?.modRevision ?? 0
  void record(consistency === 'leased' ? 'leased' : 'other', key, get)
}

function readAll() {
  for (let key = 0; key < keys; key++) read(key)
}

async function write() {
  if (await record('write', at, async () => (await store.put(`k/${at}`, 'x')).revision)) tell({ hasWritten: true })
}

async function watch() {
  for await (const { revision, events } of store.watch({ prefix: 'k/' }))
    for (const event of events) void record('other', Number(event.keyText().slice(2)), async () => revision)
}

function flush() {
  tell({ seen, leased })
  seen = []
  leased = 0
}

async function repeat(meanMs, step) {
  for (;;) {
    await step()
    await sleep(2 * meanMs * Math.random())
  }
}

const orders = {
  begin() {
    // A larger cluster gets fewer requests, since all its members share one machine.
    void repeat(3 * keys ** 3, write)
    void repeat(keys ** 2, readAll)
    void repeat(50, () => read(Math.floor(Math.random() * keys), Math.random() < 0.5 ? 'linearizable' : 'committed'))
    void repeat(50, flush)
    watch().catch(() => undefined)
  },
  read,
  /** The reads come before the process has seen any message. */
  block(ms, isAsleep) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
    if (isAsleep) sleptMs += ms
    readAll()
  },
  holdersIfLeader() {
    const { role, readLeases } = node.status()
    return role === 'leader' ? readLeases.holders : undefined
  },
  admin: (method, ...args) =>
    node.admin[method](...args).then(
      () => 'ok',
      (error) => error.code,
    ),
  close: () => node.close().then(flush),
}

async function carryOut({ id, order, args }) {
  const answer = await orders[order](...args)
  if (id !== undefined) tell({ id, answer })
}

createInterface({ input: scenario }).on('line', (line) => void carryOut(JSON.parse(line)))
