/** Starts and controls a child process with many clients of one release, for the `upgrade` scenario. */
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { join } from 'node:path'
import { build } from 'esbuild'
import type { Build } from '../../compat/builds.ts'
import { atExit, Failed, root, until } from '../harness/index.ts'
import type { CrowdOptions } from './clients.ts'
import type { Order, Told, Wrong } from './messages.ts'

/** Clients of one release. */
export class Crowd {
  private readonly child: ChildProcess
  private readonly name: string
  private readonly told = new Map<Told['kind'], Told>()

  /** Puts the program into the project that the release is installed in, and starts it there. */
  static async start({ project }: Build, options: CrowdOptions, wrong: Wrong): Promise<Crowd> {
    const program = join(project, 'clients.mjs')
    await build({
      entryPoints: [join(root, 'test/e2e/upgrade/clients.ts')],
      outfile: program,
      logLevel: 'warning',
      bundle: true,
      platform: 'node',
      format: 'esm',
      packages: 'external',
    })
    return new Crowd(program, options, wrong)
  }

  private constructor(program: string, options: CrowdOptions, wrong: Wrong) {
    this.name = options.own
    this.child = fork(program, [JSON.stringify(options)], { execArgv: [] })
    const forget = atExit(() => void this.child.kill('SIGKILL'))
    this.child.once('exit', forget)
    this.child.on('message', (told: Told) => {
      if (told.kind === 'wrong') wrong(told.about, told.what)
      else this.told.set(told.kind, told)
    })
  }

  order(order: Order): void {
    this.child.send(order)
  }

  /** Waits for a message of this kind from the process. */
  next<K extends Told['kind']>(kind: K, timeoutMs = 90_000): Promise<Extract<Told, { kind: K }>> {
    return until(
      `the clients ${this.name} are ${kind}`,
      () => {
        const told = this.told.get(kind) as Extract<Told, { kind: K }> | undefined
        if (told === undefined && this.child.exitCode !== null)
          throw new Failed(`they ended with ${this.child.exitCode}`)
        return told
      },
      { timeoutMs },
    )
  }

  /** Ends the process. */
  async close(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return
    const ended = new Promise((resolve) => this.child.once('exit', resolve))
    if (this.child.connected) this.child.disconnect()
    await ended
  }
}
