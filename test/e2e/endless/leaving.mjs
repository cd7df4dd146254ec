/** An application whose call leaves endless work behind. At its next start it checks that the call has counted once. */
import assert from 'node:assert/strict'
import { Worker, isMainThread } from 'node:worker_threads'
import programs from './programs.mjs'

const argv = process.argv.slice(2)
const [dataDir, step, kind, thread] = argv

if (thread === 'worker' && isMainThread) {
  new Worker(new URL(import.meta.url), { argv }).on('exit', (code) => (process.exitCode = code))
} else {
  const { openNode } = await import(new URL('../../../dist/src/index.js', import.meta.url).href)
  const node = await openNode({ dataDir, programs, callTimeoutMs: kind === 'allocate' ? 60_000 : 300 })
  if (step === 'call') {
    await node.programs.call('late', 'count', kind)
  } else {
    assert.equal(await node.programs.call('late', 'count', null), 2)
    await node.close()
  }
}
