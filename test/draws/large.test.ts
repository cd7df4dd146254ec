/**
 * The slow tests of threshold signatures: the compliance suite in a worker thread, many holders, full batches, a
 * separate process, and the linter.
 */
import { execFile } from 'node:child_process'
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { bls12_381 as bls } from '@noble/curves/bls12-381.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { build } from 'esbuild'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { concatBytes, fromHex, hex, present, silentLogger, systemScheduler, utf8 } from '../../base/index.ts'
import { hashToG1, writeSignature } from '../../src/draws/curve.ts'
import { drawSuite } from '../../src/draws/encoding.ts'
import { inThreadSharing } from '../../src/draws/in-thread.ts'
import { verifyDraw } from '../../src/draws/index.ts'
import { threadSharing } from '../../src/node/sharing-thread.ts'
import { gather, keyOf, nth, shareKey, signaturesOf, testSharing, withParts } from '../compliance/sharing.ts'
import { root } from '../sources.ts'

const run = promisify(execFile)
const sharing = inThreadSharing()
const namesOf = (length: number): Uint8Array[] => Array.from({ length }, (_, i) => utf8(`lottery/${i}`))

let folder = ''
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'nitrostate-draws-'))
})
afterAll(() => rm(folder, { recursive: true }))

testSharing('in a thread', () => threadSharing({ scheduler: systemScheduler, logger: silentLogger }))

test('a hundred hashes are those of the package', () => {
  for (const name of namesOf(100)) {
    expect(writeSignature(hashToG1(name, drawSuite))).toEqual(bls.shortSignatures.hash(name).toBytes())
  }
})

test('a full batch verifies, and one false part in it is found', async () => {
  const holders = await shareKey(sharing, { threshold: 3, count: 5, dealers: [1, 2] })
  const task = await gather(sharing, holders, [5, 2, 4], namesOf(64))
  const signature = present(fromHex(nth(await signaturesOf(sharing, task), 64)), 'a signature')
  const draw = { value: sha256(signature), proof: concatBytes([signature, keyOf(holders)]) }
  expect(verifyDraw(hex(keyOf(holders)), 'lottery/63', draw)).toBe(true)
  const lastIsFirst = (parts: Uint8Array): Uint8Array => concatBytes([parts.subarray(0, -96), parts.subarray(0, 96)])
  expect(await sharing.combine(withParts(task, 2, lastIsFirst))).toEqual({ wrong: [2] })
})

test('any 16 of 31 holders sign as one did, and can hand the key to three', async () => {
  const names = namesOf(2)
  const one = await shareKey(sharing, { threshold: 1, count: 1, dealers: [1] })
  const many = await shareKey(sharing, { threshold: 16, count: 31, dealers: [1], before: one })
  const odd = Array.from({ length: 16 }, (_, i) => 2 * i + 1)
  const last = Array.from({ length: 16 }, (_, i) => 31 - i)
  const three = await shareKey(sharing, { threshold: 2, count: 3, dealers: odd, before: many })
  const expected = await signaturesOf(sharing, await gather(sharing, one, [1], names))
  for (const task of [
    gather(sharing, many, odd, names),
    gather(sharing, many, last, names),
    gather(sharing, three, [2, 3], names),
  ]) {
    expect(await signaturesOf(sharing, await task)).toEqual(expected)
  }
})

test('a process waits for its task and then ends by itself; on Linux signing has a low priority, and dealing has not', async () => {
  const program = `import { readdirSync } from 'node:fs'
    import { getPriority } from 'node:os'
    import { silentLogger } from './base/index.ts'
    import { threadSharing } from './src/node/sharing-thread.ts'
    const scheduler = { after: () => ({ cancel() {} }) }
    const sharing = threadSharing({ scheduler, logger: silentLogger, file: new URL('./worker.mjs', import.meta.url) })
    const before = getPriority()
    const threads = () => (process.platform === 'linux' ? readdirSync('/proc/self/task') : [0])
    const lowered = () => threads().map((id) => getPriority(Number(id))).filter((priority) => priority !== before)
    await sharing.open()
    await sharing.deal({ seed: new Uint8Array(32).fill(1), threshold: 1, count: 1, context: Uint8Array.of(1) })
    const dealing = lowered()
    const sign = () => sharing.parts({ share: new Uint8Array(32).fill(1), count: 1, names: [Uint8Array.of(1)] })
    const [parts] = await Promise.all([sign(), sign()])
    console.log(JSON.stringify({ bytes: parts.length, before, dealing, changed: lowered() }))`
  const common = { absWorkingDir: root, bundle: true, platform: 'node', format: 'esm', logLevel: 'silent' } as const
  await build({ ...common, entryPoints: ['src/draws/worker.ts'], outfile: join(folder, 'worker.mjs') })
  await build({ ...common, stdin: { contents: program, resolveDir: root }, outfile: join(folder, 'main.mjs') })
  const { bytes, before, dealing, changed } = JSON.parse(
    (await run(process.execPath, [join(folder, 'main.mjs')])).stdout,
  )
  expect(bytes).toBe(96)
  expect(dealing).toEqual([])
  expect(changed).toEqual(process.platform === 'linux' && before < 19 ? [Math.min(before + 10, 19)] : [])
})

test('for a web page, nitrostate/draws holds nothing of Node, of the engine, or of how draws are made', async () => {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: ['src/draws/index.ts'],
    bundle: true,
    write: false,
    metafile: true,
    format: 'esm',
    logLevel: 'silent',
  })
  const own = Object.keys(metafile.inputs).filter((path) => !/^base\/|node_modules\/@noble\//.test(path))
  expect(own.toSorted()).toEqual(['beacon', 'encoding', 'index', 'verify'].map((name) => `src/draws/${name}.ts`))
})

test('lint refuses @noble/curves in pure folders, in adapters and everywhere else but src/draws', async () => {
  const refused = ['base/a.ts', 'base/system.ts', 'execution/a.ts', 'net/a.ts', 'src/cli/a.ts', 'src/node/a.ts']
  await copyFile(join(root, '.oxlintrc.json'), join(folder, '.oxlintrc.json'))
  const paths = [...refused, 'src/draws/a.ts']
  for (const path of paths) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), "export { bls12_381 } from '@noble/curves/bls12-381.js'\n")
  }
  const linter = join(root, 'node_modules/oxlint/bin/oxlint')
  const { stdout } = await run(process.execPath, [linter, '--format', 'json', ...paths], { cwd: folder }).catch(
    (error: { stdout: string }) => error,
  )
  const found: { filename: string; code: string }[] = JSON.parse(stdout).diagnostics
  expect(found.map(({ filename, code }) => `${filename} ${code}`).toSorted()).toEqual(
    refused.map((path) => `${path} eslint(no-restricted-imports)`),
  )
})
