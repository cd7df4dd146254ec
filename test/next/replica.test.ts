import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { readBuild } from '../../src/next/config.ts'
import * as edge from '../../src/next/public-web.ts'
import { getNode, startNode, withNitroState } from '../../src/next/public.ts'
import { running } from '../../src/next/running.ts'
import { systemProcess } from '../../src/node/shutdown/process.ts'
import { captureWarnings } from '../support/warnings.ts'

afterEach(async () => {
  await running().node?.close()
  for (const name of ['nitrostate.next', '@next/request-context']) Reflect.deleteProperty(globalThis, Symbol.for(name))
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})

test('in development, calls after a hot reload get the first node, and leave the signals to Next.js', async () => {
  vi.stubEnv('__NEXT_DEV_SERVER', '1')
  const listeners = process.listenerCount('SIGTERM')
  expect(() => getNode()).toThrow('await startNode')
  await expect(startNode({ dataDir: '' })).rejects.toThrow('dataDir is empty')
  const [first, second] = await Promise.all([startNode({}), startNode({})])
  expect(second).toBe(first)
  expect(getNode()).toBe(first)
  expect(process.listenerCount('SIGTERM')).toBe(listeners)
})

test('a build and the edge runtime open nothing', async () => {
  vi.stubEnv('NEXT_PHASE', 'phase-production-build')
  expect([await startNode({}), await edge.startNode()]).toEqual([undefined, undefined])
  expect(() => getNode()).toThrow('await connection()')
  expect(() => edge.getNode()).toThrow('runtime nodejs')
})

test('a server says why and exits if Next.js handles the signals, or its cache has no bound', async () => {
  const warnings = captureWarnings()
  const exit = vi.spyOn(systemProcess, 'exit').mockReturnValue()
  await expect(startNode({})).rejects.toThrow('NEXT_MANUAL_SIG_HANDLE=true')
  vi.stubEnv('NEXT_MANUAL_SIG_HANDLE', 'true')
  await expect(startNode({}, { consistency: 'committed' })).rejects.toThrow('linearizable or leased')
  await expect(startNode({}, { maxCacheBytes: Infinity })).rejects.toThrow('maxCacheBytes must be finite')
  vi.spyOn(process, 'listeners').mockReturnValue([() => 'start-server process cleanup'])
  await expect(startNode({})).rejects.toThrow('not in a .env file')
  expect(exit.mock.calls).toEqual([[1], [1], [1], [1]])
  expect(warnings().join()).toContain('NEXT_MANUAL_SIG_HANDLE')
})

test('at a signal, the work of after() and the work that it begins end before beforeClose, on an open node', async () => {
  vi.stubEnv('NEXT_MANUAL_SIG_HANDLE', 'true')
  const onSignal = vi.spyOn(systemProcess, 'onSignal').mockReturnValue(() => {})
  vi.spyOn(systemProcess, 'onServer').mockReturnValue(() => {})
  vi.spyOn(systemProcess, 'onUncaught').mockReturnValue()
  const exited = new Promise((resolve) => vi.spyOn(systemProcess, 'exit').mockImplementation(resolve))
  const steps = []
  const { store } = await startNode({}, { beforeClose: () => steps.push('beforeClose') })
  const { waitUntil } = globalThis[Symbol.for('@next/request-context')].get()
  const work = async (name) => {
    for (let count = 0; count < 20; count++) await store.add('count', 1)
    steps.push(name)
  }
  waitUntil(work('first').then(() => waitUntil(work('second'))))
  onSignal.mock.calls[0][0]('SIGTERM')
  expect(await exited).toBe(0)
  expect(steps).toEqual(['first', 'second', 'beforeClose'])
})

test('the configuration keeps what the application has set, and refuses another cache handler', () => {
  const config = withNitroState({
    env: { a: '1' },
    serverExternalPackages: ['sharp'],
    cacheHandlers: { own: 'own.js' },
  })
  const handler = expect.stringMatching(/next.cache-handler\.ts$/)
  expect(config).toMatchObject({
    env: { a: '1' },
    serverExternalPackages: ['sharp', 'nitrostate'],
    cacheHandler: handler,
    cacheHandlers: { own: 'own.js', default: handler, remote: handler },
  })
  for (const other of [{ cacheHandler: 'redis.js' }, { cacheHandlers: { remote: 'redis.js' } }])
    expect(() => withNitroState(other)).toThrow('remove cacheHandler')
  expect(() => withNitroState(() => ({}))).toThrow('call it inside your function')
})

test('builds with the same BUILD_ID differ by their recorded time, and their secret is found in either file', () => {
  const folder = mkdtempSync(join(tmpdir(), 'nitrostate-next-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, 'server'))
  writeFileSync(join(folder, 'BUILD_ID'), 'constant')
  writeFileSync(join(folder, 'prerender-manifest.json'), '{"notFoundRoutes":[],"preview":{"previewModeId":"secret"}}')
  const [first, again, second, unrecorded] = [1000, 1000, 2000, undefined].map((time) => {
    const config = { env: time && { nitrostateBuiltAtMs: String(time) } }
    writeFileSync(join(folder, 'required-server-files.json'), JSON.stringify({ config }))
    return readBuild(join(folder, 'server'))
  })
  expect(again).toEqual(first)
  expect(second.id).not.toBe(first.id)
  expect([second.builtAtMs, unrecorded.builtAtMs]).toEqual([2000, 0])
  writeFileSync(join(folder, 'prerender-manifest.json'), '{"notFoundRoutes":[]}')
  writeFileSync(join(folder, 'server', 'preview-props.json'), '{"previewModeId":"moved"}')
  expect([first.revalidationSecret, readBuild(join(folder, 'server')).revalidationSecret]).toEqual(['secret', 'moved'])
})
