/** What careless programs do to a real process that embeds a node. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'

const cache = join(import.meta.dirname, '../../../node_modules/.cache')
let folder: string

// A bundle starts several times faster than the sources. It finds its packages because it lies in `node_modules`.
beforeAll(async () => {
  mkdirSync(cache, { recursive: true })
  folder = mkdtempSync(join(cache, 'nitrostate-guards-'))
  const entryPoints = [join(import.meta.dirname, 'application.mjs')]
  const outfile = join(folder, 'application.mjs')
  await build({
    entryPoints,
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node26',
  })
})
afterAll(() => rmSync(folder, { recursive: true }))

function run(scenario: string, options = {}, flags: string[] = []) {
  const args = [...flags, join(folder, 'application.mjs'), scenario, JSON.stringify(options)]
  const { status, stdout, stderr, output } = spawnSync(process.execPath, args, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    timeout: 30_000,
    killSignal: 'SIGKILL',
  })
  expect(output[3], stderr).not.toBe('')
  return { status, stdout, stderr, ...JSON.parse(output[3] ?? '') }
}

describe('work that is left behind', () => {
  test.each([
    ['methods', {}, []],
    ['methods', { ports: { lastFlag: 10 } }, []],
    ['methods', {}, ['--unhandled-rejections=strict']],
    ['queries', {}, []],
    ['callbackAlone', {}, []],
    ['rejectedElsewhere', {}, []],
    ['recursion', {}, []],
  ])('changes nothing, and its failure is logged once: %s %j %j', (scenario, options, flags) => {
    const { status, stderr, outcomes, reports, hasLateKey } = run(scenario, options, flags)
    expect(status, stderr).toBe(0)
    expect(new Set(Object.values(outcomes))).toEqual(new Set(['ok']))
    expect(reports.map(({ method }) => method).sort()).toEqual(Object.keys(outcomes).sort())
    expect(hasLateKey).toBe(false)
  })

  test('is reported with its message and stack', () => {
    expect(run('callbackAlone').reports).toMatchObject([
      { program: 'p', reason: 'Error: careless', stack: expect.stringContaining('fail') },
    ])
  })

  test('is not reported if it handles its own failure', () => {
    expect(run('handled')).toMatchObject({ status: 0, reports: [] })
  })

  test('by an endless loop does not fill the heap before the loop is terminated', () => {
    const seen = run('terminated', { listens: 'unhandledRejection' }, [
      '--max-old-space-size=64',
      '--max-semi-space-size=1',
    ])
    expect(seen).toMatchObject({ status: 0, reports: [{ method: 'flood' }], heard: ['of the application'] })
  })
})

describe("the application's own error", () => {
  test.each([
    ['ownRejection', 'throw', 1],
    ['ownRejection', 'strict', 1],
    ['ownRejection', 'warn', 0],
    ['ownException', 'throw', 1],
  ])('has its usual effect: %s in the mode %s exits with %i', (scenario, mode, status) => {
    const seen = run(scenario, {}, [`--unhandled-rejections=${mode}`])
    expect(seen).toMatchObject({ status, stderr: expect.stringContaining('Error: of the application') })
  })

  test.each([
    ['ownRejection', 'unhandledRejection'],
    ['ownException', 'uncaughtException'],
  ])('is the only one that its listener gets: %s', (scenario, listens) => {
    expect(run(scenario, { listens })).toMatchObject({ status: 0, heard: ['of the application'] })
  })
})

describe('named imports', () => {
  test.each([false, true])('are guarded (test mode: %s)', (checkPrograms) => {
    expect(run('imports', { checkPrograms })).toMatchObject({
      hasLogTime: true,
      outcomes: {
        randomUUID: 'crypto.randomUUID',
        randomBytes: 'crypto.randomBytes',
        getRandomValues: 'crypto.getRandomValues',
        generateKeySync: 'crypto.generateKeySync',
        setInterval: 'timers.setInterval',
        existsSync: checkPrograms ? 'fs.existsSync' : 'ok',
      },
    })
  })

  test('work as in release 0.2.0 without flag 11', () => {
    expect(run('imports', { ports: { lastFlag: 10 }, checkPrograms: true })).toMatchObject({
      hasLogTime: false,
      outcomes: { randomUUID: 'ok', generateKeySync: 'ok', setInterval: 'ok', existsSync: 'ok', hrtime: 'ok' },
    })
  })
})

test.each([false, true])('a method can log with console and pino (test mode: %s)', (checkPrograms) => {
  const { status, outcomes, reports, stdout } = run('logging', { checkPrograms })
  expect([status, reports, new Set(Object.values(outcomes))]).toEqual([0, [], new Set(['ok'])])
  for (const name of Object.keys(outcomes)) expect(stdout).toContain(`by ${name}`)
})
