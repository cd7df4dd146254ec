/**
 * Compiles the programs in a scenario's `programs/` folder as users would, and runs them as child processes that take
 * commands over IPC.
 */
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import { atExit, CheckFailed, root } from '../harness/index.ts'

/** Inside the project, so that `nitrostate` resolves to its build. */
const compiled = join(root, 'build/e2e-documents')

/** Compiles all programs of a script. Imported packages are not bundled. */
export async function compilePrograms(script = 'documents'): Promise<void> {
  const sources = join(root, 'test/e2e', script, 'programs')
  const entryPoints = readdirSync(sources).map((name) => join(sources, name))
  const shape = { bundle: true, packages: 'external', format: 'esm', platform: 'node', target: 'node26' } as const
  await build({ ...shape, entryPoints, outdir: compiled, logLevel: 'warning' })
}

interface Answer {
  readonly to?: number
  readonly answer?: unknown
  readonly error?: string
}

/** A child process that runs commands and replies to each. Its unsolicited messages go to `heard`. */
export class Program<Order, Notification = never> {
  private readonly child: ChildProcess
  private readonly name: string
  private readonly waiting = new Map<number, (answer: Answer) => void>()
  private asked = 0

  constructor(name: string, options: unknown, heard: (said: Notification) => void = () => undefined) {
    this.name = name
    this.child = fork(join(compiled, `${name}.js`), [JSON.stringify(options)], { execArgv: [] })
    const forget = atExit(() => void this.child.kill('SIGKILL'))
    this.child.on('message', (message: Answer) => {
      if (message.to === undefined) return heard(message as Notification)
      this.waiting.get(message.to)?.(message)
      this.waiting.delete(message.to)
    })
    this.child.once('exit', (code, signal) => {
      forget()
      const error = `${name} has ended with ${signal ?? code}`
      for (const tell of this.waiting.values()) tell({ error })
      this.waiting.clear()
    })
  }

  get exitCode(): number | null {
    return this.child.exitCode
  }

  /** Sends a command and resolves with the reply. There is no timeout. */
  async ask<T>(order: Order): Promise<T> {
    if (!this.child.connected) throw new CheckFailed(`${this.name} has ended`)
    const to = ++this.asked
    const told = new Promise<Answer>((resolve) => this.waiting.set(to, resolve))
    this.child.send({ to, order })
    const { answer, error } = await told
    if (error !== undefined) throw new CheckFailed(error)
    return answer as T
  }

  /** Kills the process without letting it clean up. */
  async kill(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return
    const ended = once(this.child, 'exit')
    this.child.kill('SIGKILL')
    await ended
  }
}
