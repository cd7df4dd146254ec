/**
 * Runs the CLI's watch of ordinary keys in a process that can be paused, to test that it resumes after many document
 * updates.
 */
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { atExit, mainPath, until } from '../harness/index.ts'

export class PausedWatch {
  /** The values that it has seen, in their order. */
  readonly seen: string[] = []
  private told = ''
  private readonly child: ChildProcess
  private readonly end: () => void

  constructor(endpoints: readonly string[], prefix: string) {
    const args = [mainPath, 'watch', '--prefix', prefix, '--output', 'jsonl', '--endpoints', endpoints.join(',')]
    this.child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    this.end = atExit(() => void this.child.kill('SIGKILL'))
    let rest = ''
    this.child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) this.seen.push((JSON.parse(line) as { readonly value: string }).value)
    })
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.told += text))
  }

  pause(): void {
    this.child.kill('SIGSTOP')
  }

  resume(): void {
    this.child.kill('SIGCONT')
  }

  /** Waits until it has seen this value. */
  async sees(value: string): Promise<void> {
    await until(`the watch sees ${value}`, () => this.seen.includes(value) || this.child.exitCode !== null, {
      timeoutMs: 120_000,
      why: () => this.told,
    })
    if (!this.seen.includes(value)) throw new Error(`the watch has ended: ${this.told}`)
  }

  close(): void {
    this.end()
  }
}
