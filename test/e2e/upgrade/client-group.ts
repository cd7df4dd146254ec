/** Starts and controls a child process with many clients of one release, for the `upgrade` scenario. */
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { join } from 'node:path'
import { build } from 'esbuild'
import type { Build } from '../../compat/builds.ts'
import { atExit, CheckFailed, root, until } from '../harness/index.ts'
import type { ClientGroupOptions } from './clients.ts'
import type { GroupCommand, GroupEvent, ReportViolation } from './messages.ts'

/** Clients of one release. */
export class ClientGroup {
  private readonly child: ChildProcess
  private readonly name: string
  private readonly told = new Map<GroupEvent['kind'], GroupEvent>()

  /** Puts the program into the project that the release is installed in, and starts it there. */
  static async start({ project }: Build, options: ClientGroupOptions, wrong: ReportViolation): Promise<ClientGroup> {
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
    return new ClientGroup(program, options, wrong)
  }

  private constructor(program: string, options: ClientGroupOptions, wrong: ReportViolation) {
    this.name = options.own
    this.child = fork(program, [JSON.stringify(options)], { execArgv: [] })
    const forget = atExit(() => void this.child.kill('SIGKILL'))
    this.child.once('exit', forget)
    this.child.on('message', (told: GroupEvent) => {
      if (told.kind === 'wrong') wrong(told.about, told.what)
      else this.told.set(told.kind, told)
    })
  }

  order(order: GroupCommand): void {
    this.child.send(order)
  }

  /** Waits for a message of this kind from the process. */
  next<K extends GroupEvent['kind']>(kind: K, timeoutMs = 90_000): Promise<Extract<GroupEvent, { kind: K }>> {
    return until(
      `the clients ${this.name} are ${kind}`,
      () => {
        const told = this.told.get(kind) as Extract<GroupEvent, { kind: K }> | undefined
        if (told === undefined && this.child.exitCode !== null)
          throw new CheckFailed(`they ended with ${this.child.exitCode}`)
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
