/**
 * A log whose entries are acknowledged, but not in the state database. Their results depend on the flags that were on at the time.
 * It is JavaScript, so that no compiler changes the source text of its methods, which a member compares at a replay after a reboot.
 *
 *   tail.mjs kill DIRECTORY OPTIONS   opens a node with these options in JSON, writes, notes what it has acknowledged, and is killed without a flush
 *   tail.mjs read DIRECTORY...        opens each, and writes what it finds to `found.txt`, which must equal `acknowledged.txt`
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineProgram, openNode } from 'nitrostate'

const [mode, ...args] = process.argv.slice(2)
const SavedDate = Date
/** The keys of the calls that have run in this process. A call that is in the state database does not run again. */
const calls = new Set()

/** Each method but the first fails, or stores something else, on one side of a flag. */
const methods = {
  plain(tx, key) {
    calls.add(key)
    tx.put(key, 'stored')
  },
  misspeltPut: (tx, key) => tx.put(key, 'stored', { ttl: 1_000_000_000 }),
  misspeltRange: (tx, key) => tx.put(key, String(tx.range({ start: key, limt: 1 }).length)),
  expiringPut: (tx, key) => tx.put(key, 'stored', { ttlMs: 1_000_000_000 }),
  clock: (tx, key) => tx.put(key, typeof Date.now()),
  microtask(tx, key) {
    queueMicrotask(() => {})
    tx.put(key, 'stored')
  },
  undefinedField(tx, key) {
    tx.put(key, 'stored')
    return { missing: undefined }
  },
  dateConstructor: (tx, key) => tx.put(key, String(new SavedDate(0).constructor === SavedDate)),
}
const logger = { debug() {}, info() {}, warn() {}, error() {}, child: () => logger }
const options = {
  programs: [defineProgram({ name: 'probes', version: 1, methods })],
  timeoutMs: 60_000,
  sizes: { flushIntervalMs: 3_600_000, flushBytes: 1 << 30 },
  logger,
}

if (mode === 'kill') await writeAndDie(args[0], JSON.parse(args[1]))
else for (const directory of args) await read(directory)

async function writeAndDie(directory, given) {
  const { flagsUpTo = 1, ...lasting } = given
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, 'options.json'), JSON.stringify(lasting))
  const node = await openNode({ ...options, ...given, dataDir: join(directory, 'node') })
  await node.ready()
  // The flags from 24 on wait for the operator, and BFT lacks most of those below 9.
  if (flagsUpTo >= 24) await node.admin.finishUpgrade()
  const lastFlag = given.consensus === 'bft' && flagsUpTo < 9 ? 2 : flagsUpTo
  while (!['probes 1', `flag ${lastFlag}`].every((name) => node.status().active.includes(name))) await sleep(10)
  for (const method of Object.keys(methods)) {
    const key = `flags up to ${String(flagsUpTo).padStart(2)}: ${method}`
    await node.programs.call('probes', method, key).catch(({ code }) => node.store.put(`${key} failed`, code))
  }
  writeFileSync(join(directory, 'acknowledged.txt'), await contentsOf(node))
  process.kill(process.pid, 'SIGKILL')
}

async function read(directory) {
  const lasting = JSON.parse(readFileSync(join(directory, 'options.json'), 'utf8'))
  calls.clear()
  const node = await openNode({ ...options, ...lasting, dataDir: join(directory, 'node') })
  writeFileSync(join(directory, 'found.txt'), await contentsOf(node))
  await node.programs.call('probes', 'plain', 'work goes on')
  await node.close()
}

async function contentsOf({ store }) {
  const lines = []
  for await (const entry of store.entries())
    lines.push(`${entry.keyText()} = ${entry.text()}, revision ${entry.modRevision}, lease ${entry.lease}\n`)
  return [...lines, ...[...calls].map((key) => `applied from the log: ${key}\n`)].join('')
}
