/** Processes with a node in a worker thread. They run with `--input-type` and a loader, which their threads inherit. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import { afterAll, expect, test } from 'vitest'

const directory = mkdtempSync(`${tmpdir()}/nitrostate-thread-`)
afterAll(() => rmSync(directory, { recursive: true }))

const execute = (...args) => promisify(execFile)(process.execPath, args, { timeout: 100_000 })

function run(options, body, ...flags) {
  const all = { thread: true, programs: new URL('programs.ts', import.meta.url), ...options }
  const program = `import { openNode } from './src/node/index.ts'
    const node = await openNode(${JSON.stringify(all)})
    ${body}`
  return execute(...flags, '--import=tsx', '--input-type=module', '-e', program)
}

test('a process prints what its programs log, and ends by itself after close', async () => {
  const { stdout } = await run({}, `await node.programs.sample.say('hello'); await node.close(); console.log('closed')`)
  expect(stdout).toBe('hello\nclosed\n')
})

test('process.exit in the middle of writes keeps the exit code and what was acknowledged', async () => {
  const options = { dataDir: `${directory}/data` }
  const writer = `const puts = Array.from({ length: 5000 }, (_, at) => node.store.put('k' + at, 'kept'))
    await puts[2000]
    process.exit(7)`
  await expect(run(options, writer)).rejects.toMatchObject({ code: 7 })
  const { stdout } = await run(options, `console.log((await node.store.get('k2000')).text()); await node.close()`)
  expect(stdout).toBe('kept\n')
})

// Whether the last collection overshoots the limit depends on where the limit falls.
const heapSizes = [110, 128, 140, 170]

test.each(heapSizes)('a thread that fills its %i MiB stops its node, and the process lives on', async (size) => {
  const body = `const faults = new BroadcastChannel('faults')
    faults.postMessage('memory')
    faults.close()
    console.log((await node.stopped).message)`
  expect((await run({}, body, `--max-old-space-size=${size}`)).stdout).toMatch(/has died.*out of memory/)
})

test.each(heapSizes)('a task that fills its %i MiB fails, and the process lives on', async (size) => {
  const script = `import { parentPort } from 'node:worker_threads'
    parentPort.on('message', (kept) => { for (;;) kept.push(Array.from({ length: 10_000 }, () => ({}))) })
    parentPort.postMessage('ready')`
  const program = `import { silentLogger, systemScheduler } from './base/index.ts'
    import { TaskThread } from './src/node/task-thread.ts'
    const work = { name: 'test', does: 'grows', taskMs: 90_000, resourceLimits: { maxOldGenerationSizeMb: ${size} } }
    const file = new URL(${JSON.stringify(`data:text/javascript,${encodeURIComponent(script)}`)})
    const thread = new TaskThread(work, { scheduler: systemScheduler, logger: silentLogger, file })
    await thread.run(() => [[]]).catch(({ message }) => console.log(message))`
  const { stdout } = await execute('--import=tsx', '--input-type=module', '-e', program)
  expect(stdout).toMatch(/the thread that grows failed.*out of memory/)
})

test('a bundled application is told to keep the package external', async () => {
  const outfile = `${directory}/bundle/app.mjs`
  const contents = `import { openNode } from './src/node/index.ts'; await openNode({ thread: true })`
  const banner = { js: `const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);` }
  await build({ stdin: { contents, resolveDir: '.' }, outfile, banner, bundle: true, format: 'esm', platform: 'node' })
  await expect(execute(outfile)).rejects.toThrow('mark the package nitrostate as external')
})
