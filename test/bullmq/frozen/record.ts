/** `npm run record:bullmq` records version 1 of the program anew, from the calls that BullMQ makes. It refuses once the version is released. */
import { writeFileSync } from 'node:fs'
import { setDefaultBackendFactory } from 'bullmq'
import { bullmqBackend } from '../../../src/bullmq/index.ts'
import { bullmqProgram } from '../../../src/bullmq/program/index.ts'
import { openNode } from '../../../src/node/index.ts'
import { lastFlagOf, previousRelease } from '../../compat/flags.ts'
import { digestOfCode, flag, recordingPath, replay } from './recording.ts'
import type { Call } from './recording.ts'
import { useEveryOperation } from './workload.ts'

if (lastFlagOf({ version: previousRelease }) >= flag)
  throw new Error('version 1 is released, and logs hold its calls: put the change into a new version')

// Failed jobs keep their stacks, which would name the paths of this machine.
Error.stackTraceLimit = 0

const calls: Call[] = []
const listened = Object.entries(bullmqProgram.methods).map(([method, run]) => [
  method,
  (tx, args) => {
    calls.push({ method, logTime: tx.logTime, args })
    return run(tx, args)
  },
])
const node = await openNode({
  ports: { includedPrograms: [{ ...bullmqProgram, methods: Object.fromEntries(listened) }] },
})
setDefaultBackendFactory(bullmqBackend(node))
await useEveryOperation()
await node.close()

const steps = replay([...calls, ...malformed(calls)])
const lines = [{ code: digestOfCode() }, ...steps].map((line) => `${JSON.stringify(line)}\n`)
writeFileSync(recordingPath, lines.join(''))
process.stdout.write(`recorded ${steps.length} calls\n`)

/** For each operation, a call without each of its arguments in turn; and calls that are wrong as a whole. */
function malformed(valid: readonly Call[]): Call[] {
  const { logTime } = valid.at(-1)
  const samples = new Map(valid.flatMap(({ args }) => JSON.parse(args)).map((request) => [request[0], request]))
  const incomplete = [...samples.values()].map(([operation, queue, now, args]) =>
    JSON.stringify(Object.keys(args).map((field) => [operation, queue, now, { ...args, [field]: null }])),
  )
  return [
    ...[...incomplete, '', '{}', '[["unknown"]]'].map((args) => ({ method: 'add', logTime, args })),
    { method: 'work', logTime, args: JSON.stringify([samples.get('add')]) },
  ]
}
