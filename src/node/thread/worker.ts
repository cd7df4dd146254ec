/** The script of the node's thread. It opens an ordinary node, serves it to the application's thread, and ends with it. */
import { workerData } from 'node:worker_threads'
import { openLocalNode } from '../node.ts'
import { loadPrograms } from '../program-modules.ts'
import { Channel } from './channel.ts'
import { copyError, copyOf } from './copies.ts'
import { serveEngine } from './engine-server.ts'
import { delegatingLocks } from './locks.ts'
import { serveMethods } from './method-server.ts'
import { OutputSender } from './output.ts'
import type { NodeEnd, Opened, WorkerData } from './protocol.ts'
import { delegatingShipping } from './shipping.ts'

const data = workerData as WorkerData
const channel: NodeEnd = new Channel(data.port)
const output = new OutputSender(channel, data.shared)
output.captureStandardStreams()
channel.handle({ open })

async function open(): Promise<Opened> {
  const { options, programsModule, forwards, shared } = data
  const programs = await loadPrograms(programsModule === undefined ? [] : [programsModule], 'programs')
  const ports = options.dataDir === undefined ? undefined : { kv: delegatingLocks(channel) }
  const backup = delegatingShipping(channel, data)
  const node = await openLocalNode({ ...options, ...output.options(forwards), programs, ports, backup })
  let isReportDue = true
  const report = (): void => {
    isReportDue = true
    node.replica.group?.parts.hungApplications.heard()
  }
  const flushResults = serveEngine(channel, node, shared)
  serveMethods(channel, node, data, report)
  channel.handle({ report })
  node.onConflict = ({ message }) => channel.send('conflict', message)
  channel.beforeFlush = () => {
    // As for a client, the outcomes of calls are in the journal before anybody learns of them.
    node.replica.group?.parts.replay?.beforeSend()
    channel.send('position', node.position(), node.auth.enabled)
    flushResults()
    if (!isReportDue) return
    isReportDue = false
    channel.send('status', node.status())
    output.report()
  }
  void node.stopped.then((reason) =>
    // The calls that the stop has settled are answered first.
    setImmediate(() => {
      report()
      channel.send('stopped', reason && copyError(reason))
      channel.flush()
      // This ends only the thread, which the module of the programs might keep alive.
      process.exit()
    }),
  )
  return {
    address: node.address,
    adminMethods: Object.keys(node.admin),
    trustMethods: Object.keys(node.trust),
    programs: programs.map(({ name, version, methods, queries }) => ({
      name,
      version,
      methods: copyOf(methods),
      queries: copyOf(queries),
    })),
  }
}
