/** Starts and controls a child process with many clients, as load for the TLS tests. */
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { atExit, expect, Failed, until } from '../harness/index.ts'
import type { CrowdOptions, Order, Told } from './crowd-process.ts'

const program = fileURLToPath(new URL('crowd-process.ts', import.meta.url))
const shownMax = 5

type Done = Extract<Told, { requests: number }>

export class Crowd {
  /** Requests that failed. */
  readonly wrongs: string[] = []
  private readonly child: ChildProcess
  private readonly done: Done[] = []
  private readonly kill: () => void

  constructor(options: CrowdOptions) {
    this.child = fork(program, [JSON.stringify(options)])
    this.kill = atExit(() => void this.child.kill('SIGKILL'))
    this.child.on('message', (told: Told) => {
      if (told.kind === 'wrong') this.wrongs.push(`${new Date().toISOString()} ${told.what}`)
      else this.done.push(told)
    })
  }

  /** Sends a command, and waits until it is done. */
  async order(order: Order, timeoutMs = 120_000): Promise<Done> {
    const before = this.done.length
    this.child.send(order)
    return until(
      `the clients ${order.kind}`,
      () => {
        if (this.child.exitCode !== null) throw new Failed(`they ended with ${this.child.exitCode}`)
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
