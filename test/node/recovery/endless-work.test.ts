/** `member recover` as a process of its own, with a call in the log that leaves endless work behind. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { openNode } from '../../../src/index.ts'

const main = fileURLToPath(new URL('../../../src/cli/main.ts', import.meta.url))

/** The calls end in the node that writes the log, and loop only in the recovery. */
const programs = `
const spin = () => { while (process.env.LOOPS === 'yes'); }
const leave = () => void Promise.resolve().then(spin)
const methods = {
  returns(tx) { tx.put('call', 'v'); leave() },
  loops(tx) { tx.put('call', 'v'); leave(); spin() },
}
export default [{ name: 'late', version: 1, methods }]`

test.each([
  ['returns', 2],
  ['loops', 1],
])(
  'a second attempt gets past a call that %s and leaves endless work behind',
  { timeout: 120_000 },
  async (method, keys) => {
    const root = mkdtempSync(join(tmpdir(), 'recover-'))
    onTestFinished(() => rmSync(root, { recursive: true, force: true }))
    const [file, old] = [join(root, 'programs.mjs'), join(root, 'old')]
    writeFileSync(file, programs)
    const node = await openNode({ dataDir: old, programs: (await import(pathToFileURL(file).href)).default })
    await node.ready()
    await node.programs.call('late', method, null)
    await node.store.put('later', 'v')
    await node.close()
    // Without the state, the whole log is applied.
    rmSync(join(old, 'state'), { recursive: true })
    const words = ['member', 'recover', old, '--data-dir', join(root, 'new'), '--programs', file, '-o', 'json']
    const options = { env: { ...process.env, LOOPS: 'yes' }, encoding: 'utf8', timeout: 50_000 } as const
    const recover = () =>
      spawnSync(process.execPath, ['--import', 'tsx', main, ...words, '--call-timeout-ms', '500'], options)
    expect(recover().stderr).toContain('run the same recovery again')
    const { status, stderr, stdout } = recover()
    expect(status, stderr).toBe(0)
    expect(JSON.parse(stdout)).toMatchObject([{ keys }])
  },
)
