/**
 * A node process that reports its event loop lag to the document benchmark. Its arguments are DIRECTORY and ADDRESS. It
 * answers each IPC message with the longest lag since the previous one.
 */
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
