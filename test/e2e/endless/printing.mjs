/** An application whose method is interrupted in the middle of a write to standard output. */
import assert from 'node:assert/strict'

const { openNode } = await import(new URL('../../../dist/src/index.js', import.meta.url).href)
const write = Reflect.get(process.stdout, '_write')
Reflect.set(process.stdout, '_write', () => {
  Reflect.set(process.stdout, '_write', write)
  for (;;);
})

const printer = { name: 'printer', version: 1, methods: { print: () => void process.stdout.write('a line\n') } }
const node = await openNode({ programs: [printer], callTimeoutMs: 200 })
await assert.rejects(node.programs.call('printer', 'print', null, { timeoutMs: 60_000 }), { code: 'CallInterrupted' })
process.stdout.write('still printing\n')
await node.close()
