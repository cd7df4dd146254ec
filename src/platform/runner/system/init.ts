/**
 * The first process of a service that `service build` has built, unless Node starts that directly. Its arguments are the
 * service's NODE_OPTIONS and its command.
 *
 * A container's SIGTERM reaches only this process, and the container ends with it. A shell dies of the signal without
 * passing it on, while other launchers pass it on and wait. So the command gets the signal first, and each of its
 * descendants when its parent has ended. This process exits when they all have.
 */
import { spawn } from 'node:child_process'
import { constants } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { processTable } from './process-table.ts'
import type { ProcessRow } from './process-table.ts'
import { send } from './signals.ts'

const pollMs = 50
const notFound = 127

async function stopDescendants(signal: NodeJS.Signals): Promise<void> {
  const table = processTable()
  // The rows as they were first seen, since an orphan gets another parent.
  const known = new Map<number, ProcessRow>()
  const signalled = new Set<ProcessRow>()
  const first = child.pid === undefined ? undefined : table.row(child.pid)
  if (first !== undefined) known.set(first.pid, first)
  while (known.size > 0) {
    const rows = table.rows().filter(({ isZombie }) => !isZombie)
    // This loop also visits the rows that it adds.
    for (const { pid, start } of known.values()) {
      if (!rows.some((row) => row.pid === pid && row.start === start)) known.delete(pid)
      else for (const row of rows) if (row.parent === pid && !known.has(row.pid)) known.set(row.pid, row)
    }
    for (const row of known.values()) {
      if (known.has(row.parent) || signalled.has(row)) continue
      signalled.add(row)
      send(row.pid, signal)
    }
    await sleep(pollMs)
  }
}

for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => void stopDescendants(signal))
for (const signal of ['SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const) process.on(signal, () => child.kill(signal))

const [options, program = '', ...args] = process.argv.slice(2)
const child = spawn(program, args, { stdio: 'inherit', env: { ...process.env, NODE_OPTIONS: options || undefined } })
child.on('exit', (code, signal) => (process.exitCode = signal === null ? (code ?? 1) : 128 + constants.signals[signal]))
child.on('error', ({ message }) => {
  process.stderr.write(`cannot start the service: ${message}\n`)
  process.exit(notFound)
})
