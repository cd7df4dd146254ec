/** An application that blocks its thread for longer than the limit of calls, after a call that has logged and made a promise. */
const { openNode } = await import(new URL('../../../dist/src/index.js', import.meta.url).href)

function log() {
  process.stdout.write('now\n')
  void Promise.resolve().then(() => process.stdout.write('later\n'))
}

const node = await openNode({ programs: [{ name: 'logger', version: 1, methods: { log } }], callTimeoutMs: 200 })
await node.programs.call('logger', 'log', null)
for (const endMs = performance.now() + 2000; performance.now() < endMs;);
await node.close()
