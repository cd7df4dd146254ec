import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { silentLogger, systemScheduler } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { threadFolding } from '../../src/node/folding/thread.ts'
import { must } from '../crdt/support.ts'
import { root } from '../sources.ts'

let folder = ''
const fileOf = (name: string): URL => pathToFileURL(join(folder, name))

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'nitrostate-folding-'))
  await build({
    absWorkingDir: root,
    entryPoints: ['src/documents/fold-worker.ts'],
    outfile: join(folder, 'worker.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    logLevel: 'silent',
  })
  const dying = `import { parentPort } from 'node:worker_threads'
    parentPort.on('message', ({ all }) => all ? process.exit(3) : undefined)
    parentPort.postMessage('ready')`
  await writeFile(join(folder, 'dying.mjs'), dying)
})

afterAll(() => rm(folder, { recursive: true }))

const doc = new Doc({ replica: 1 })
doc.text('note').insert(0, 'hello')
const update = must(doc.commit())
/** The bytes are transferred to the thread, so each fold needs a copy. */
const source = () => ({ base: new Uint8Array(), updates: [update.slice()] })

/** Sets up folding in a worker thread that runs `file`, which may fail. */
function folding(file: string, scheduler: Scheduler = systemScheduler) {
  const warnings: string[] = []
  const logger = { ...silentLogger, warn: (_fields: unknown, message: string) => void warnings.push(message) }
  return { warnings, folding: threadFolding({ scheduler, logger, file: fileOf(file) }) }
}

test('a thread folds and compares, one document after the other', async () => {
  const { folding: thread, warnings } = folding('worker.mjs')
  const [one, two] = await Promise.all([thread.fold(source(), false), thread.fold(source(), true)])
  expect(Doc.decode(two.document, { replica: 2 }).text('note').toString()).toBe('hello')
  expect(one.historyBytes).toBeGreaterThan(two.historyBytes)
  expect(await thread.compare(source(), one.document)).toBeUndefined()
  expect(await thread.compare({ ...source(), updates: [] }, one.document)).toBe('writer 1 has 5 events instead of 0')
  await expect(thread.fold({ ...source(), base: new Uint8Array([9]) }, false)).rejects.toThrow('document')
  thread.close()
  await expect(thread.fold(source(), false)).rejects.toThrow('the node is stopping')
  expect(warnings).toEqual([])
})

test('a thread that dies fails its task, and the next task gets another thread', async () => {
  const { folding: thread } = folding('dying.mjs')
  for (let i = 0; i < 2; i++) {
    await expect(thread.fold(source(), true)).rejects.toThrow('the thread that folds documents failed: it ended with 3')
  }
  thread.close()
})

test('a thread that takes too long is ended', async () => {
  let timeOut: () => void = () => undefined
  const set = new Promise<void>((resolve) => {
    timeOut = resolve
  })
  const scheduler: Scheduler = {
    ...systemScheduler,
    after: (_delayMs, run) => {
      void set.then(run)
      timeOut()
      return { cancel: () => undefined }
    },
  }
  const { folding: thread } = folding('dying.mjs', scheduler)
  await expect(thread.fold(source(), false)).rejects.toThrow('it took more than 60000 ms')
  thread.close()
})

test('without the file of the thread documents are folded all the same, and the log says so', async () => {
  const { folding: thread, warnings } = folding('missing.mjs')
  const { document } = await thread.fold(source(), false)
  expect(await thread.compare(source(), document)).toBeUndefined()
  expect(warnings).toEqual(['no thread could be started: long documents will keep this node from other work'])
  thread.close()
})
