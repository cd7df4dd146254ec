import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { silentLogger, systemScheduler, utf8 } from '../../base/index.ts'
import type { Sharing } from '../../base/index.ts'
import { inThreadSharing } from '../../src/draws/in-thread.ts'
import { threadSharing } from '../../src/node/sharing-thread.ts'

let folder = ''
const opened: Sharing[] = []
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'nitrostate-draws-'))
})
afterEach(() => opened.splice(0).forEach((sharing) => sharing.close()))
afterAll(() => rm(folder, { recursive: true }))

function thread(name?: string, scheduler = systemScheduler) {
  const warnings: unknown[] = []
  const logger = { ...silentLogger, warn: (fields: unknown) => void warnings.push(fields) }
  const file = name === undefined ? undefined : pathToFileURL(join(folder, name))
  const sharing = threadSharing({ scheduler, logger, file })
  opened.push(sharing)
  return { sharing, warnings }
}

/** A worker thread that replies with the size of the share's underlying buffer, or exits if there is none. */
async function measuring() {
  const program = `import { parentPort } from 'node:worker_threads'
    parentPort.on('message', ([, { share }]) =>
      share.length === 0 ? process.exit(3) : parentPort.postMessage(share.buffer.byteLength))
    parentPort.postMessage('ready')`
  await writeFile(join(folder, 'measuring.mjs'), program)
  return thread('measuring.mjs')
}

const task = { share: new Uint8Array(32).fill(1), count: 3, names: [utf8('a')] }

test('the thread starts with the first task, answers each in turn, and fails one that throws', async () => {
  const { sharing, warnings } = thread()
  const tasks = [task, { ...task, names: [utf8('b'), utf8('c')] }]
  const here = inThreadSharing()
  expect(await Promise.all(tasks.map((one) => sharing.parts(one)))).toEqual(
    await Promise.all(tasks.map((one) => here.parts(one))),
  )
  expect([await sharing.open(), warnings]).toEqual([undefined, []])
  await expect(sharing.parts({ ...task, share: new Uint8Array(32) })).rejects.toThrow('the share to sign with')
})

test('a thread that dies fails only its task, and the log says so', async () => {
  const { sharing, warnings } = await measuring()
  const [first, second] = await Promise.allSettled([
    sharing.parts({ ...task, share: new Uint8Array(0) }),
    sharing.parts(task),
  ])
  const reason = 'the thread that computes draws failed: it ended with 3'
  expect(first).toMatchObject({ reason: { code: 'Internal', message: reason } })
  expect([second, warnings]).toEqual([{ status: 'fulfilled', value: 32 }, [{ step: 'parts', reason }]])
})

test('of a view only its own bytes reach the thread', async () => {
  const { sharing } = await measuring()
  expect(await sharing.parts({ ...task, share: Buffer.alloc(100_000).subarray(8, 40) })).toBe(32)
})

test('dealing does not wait for signing, and its thread ends when it is idle', async () => {
  const program = `import { parentPort, threadId } from 'node:worker_threads'
    parentPort.on('message', ([step]) => step === 'parts' || parentPort.postMessage(threadId))
    parentPort.postMessage('ready')`
  await writeFile(join(folder, 'stuck.mjs'), program)
  const timers = new Set<() => void>()
  const after = (_: number, run: () => void) => {
    timers.add(run)
    return { cancel: () => void timers.delete(run) }
  }
  const { sharing } = thread('stuck.mjs', { ...systemScheduler, after })
  const deal = () => sharing.deal({ seed: task.share, share: undefined, threshold: 1, count: 1, context: utf8('a') })
  const only = await deal()
  await sharing.combine({ commitments: task.share, count: 1, names: [], parts: [] })
  const first = await deal()
  expect(first).not.toBe(only)
  expect(await deal()).toBe(first)
  for (const run of timers) run()
  const signed = sharing.parts(task).catch((error) => error.code)
  expect(await deal()).not.toBe(first)
  sharing.close()
  expect([await signed, timers.size]).toEqual(['Closed', 0])
})

test('closing gives up what waits, and what comes later', async () => {
  const { sharing } = await measuring()
  const waiting = [sharing.open(), sharing.parts(task)]
  sharing.close()
  for (const one of await Promise.allSettled([...waiting, sharing.open()])) {
    expect(one).toMatchObject({ reason: { code: 'Closed' } })
  }
})

test('without its file the thread says why, and tasks are Unavailable', async () => {
  const { sharing } = thread('missing.mjs')
  expect(await sharing.open()).toMatch(/^the thread that computes draws could not be started: .*missing\.mjs.*$/)
  await expect(sharing.parts(task)).rejects.toMatchObject({ code: 'Unavailable' })
})
