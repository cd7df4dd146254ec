/** A node as a process, `held-node.js DIRECTORY ADDRESS`. It answers each message with its thread's longest wait since the last one. */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { openNode } from '../../src/node/index.ts'

const [dataDir = '', listen = ''] = process.argv.slice(2)
const node = await openNode({ name: 'held', dataDir, listen })
await node.ready()
const delays = monitorEventLoopDelay({ resolution: 1 })
delays.enable()
process.on('message', () => {
  process.send?.(delays.max / 1e6)
  delays.reset()
})
process.once('disconnect', () => void node.close())
process.send?.(0)
