/** Starts and controls a child process with many clients, as load for the TLS tests. */
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { atExit, expect, CheckFailed, until } from '../harness/index.ts'
import type { ClientGroupOptions, GroupCommand, GroupEvent } from './crowd-process.ts'

const program = fileURLToPath(new URL('crowd-process.ts', import.meta.url))
const shownMax = 5

type Completion = Extract<GroupEvent, { requests: number }>

export class ClientGroup {
  /** Requests that failed. */
  readonly wrongs: string[] = []
  private readonly child: ChildProcess
  private readonly done: Completion[] = []
  private readonly kill: () => void

  constructor(options: ClientGroupOptions) {
    this.child = fork(program, [JSON.stringify(options)])
    this.kill = atExit(() => void this.child.kill('SIGKILL'))
    this.child.on('message', (told: GroupEvent) => {
      if (told.kind === 'wrong') this.wrongs.push(`${new Date().toISOString()} ${told.what}`)
      else this.done.push(told)
    })
  }

  /** Sends a command, and waits until it is done. */
  async order(order: GroupCommand, timeoutMs = 120_000): Promise<Completion> {
    const before = this.done.length
    this.child.send(order)
    return until(
      `the clients ${order.kind}`,
      () => {
        if (this.child.exitCode !== null) throw new CheckFailed(`they ended with ${this.child.exitCode}`)
        return this.done[before]
      },
      { timeoutMs, everyMs: 20, why: () => this.wrongs.slice(0, shownMax).join('\n') },
    )
  }

  /** Fails with the first requests that have failed. */
  check(): void {
    const { wrongs } = this
    expect(wrongs.length === 0, () => `${wrongs.length} requests failed:\n${wrongs.slice(0, shownMax).join('\n')}`)
  }

  close(): void {
    this.kill()
  }
}
