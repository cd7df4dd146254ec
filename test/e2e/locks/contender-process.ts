/**
 * Controls one contender process of the `locks` scenario: sends it commands, receives its events, and pauses, kills and
 * restarts it.
 */
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { atExit } from '../harness/index.ts'
import type { ContenderOptions, ContenderCommand, ContenderEvent } from './messages.ts'

/** Where the bundles of the two programs are. */
export interface Programs {
  readonly contender: string
  readonly resource: string
}

/** The settings that stay the same when a contender restarts. */
export interface ContenderStart {
  readonly program: string
  readonly number: number
  readonly options: Omit<ContenderOptions, 'label' | 'seed'>
  readonly seed: string
  readonly onTold: (told: ContenderEvent, contender: Contender) => void
}

/** One contender, across its restarts. */
export class Contender {
  readonly number: number
  /** How often it was started. */
  starts = 0
  /** Grants since this count was last reset. */
  grants = 0
  /** Whether the process is paused, or was asked to pause itself. Other faults then skip it. */
  isBusy = false
  /** The end of its standard error. */
  stderr = ''
  private readonly start_: ContenderStart
  private child: ChildProcess | undefined
  private ended: Promise<void> = Promise.resolve()
  private readonly listeners = new Set<(told: ContenderEvent | undefined) => void>()

  constructor(start: ContenderStart) {
    this.start_ = start
    this.number = start.number
  }

  /** Whether the process exists, paused or not. */
  get isRunning(): boolean {
    return this.child !== undefined
  }

  /** Starts a new process. */
  start(): void {
    const { program, options, seed, onTold } = this.start_
    const label = `c${this.number}.${++this.starts}`
    const whole: ContenderOptions = { ...options, label, seed: `${seed}/${label}` }
    const child = spawn(process.execPath, [program, JSON.stringify(whole)], { stdio: ['pipe', 'pipe', 'pipe'] })
    this.child = child
    const forget = atExit(() => void child.kill('SIGKILL'))
    child.stdin.on('error', () => {})
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.stderr = (this.stderr + text).slice(-2_000)))
    createInterface({ input: child.stdout }).on('line', (line) => {
      const told = parseEvent(line)
      if (told === undefined) return
      if (told.kind === 'granted') this.grants++
      onTold(told, this)
      for (const listener of [...this.listeners]) listener(told)
    })
    this.ended = new Promise((resolve) =>
      child.once('close', () => {
        forget()
        if (this.child === child) this.child = undefined
        for (const listener of [...this.listeners]) listener(undefined)
        resolve()
      }),
    )
  }

  /** Sends a command to the process. */
  order(order: ContenderCommand): void {
    this.child?.stdin?.write(`${order}\n`)
  }

  /** Sends a signal to its process. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.child?.kill(signal)
  }

  /** Kills the process, and resolves when all its events have been read. */
  kill(): Promise<void> {
    this.child?.kill('SIGKILL')
    return this.ended
  }

  /** Asks the process to exit, and kills it after the timeout. Resolves with whether it exited by itself. */
  async end(timeoutMs: number): Promise<boolean> {
    this.child?.stdin?.end()
    let isInTime = true
    const timer = setTimeout(() => {
      isInTime = false
      this.child?.kill('SIGKILL')
    }, timeoutMs)
    await this.ended
    clearTimeout(timer)
    return isInTime
  }

  /** Resolves with the next event of this kind, or with undefined if the process exits or the timeout expires. */
  next<K extends ContenderEvent['kind']>(
    kind: K,
    timeoutMs: number,
  ): Promise<Extract<ContenderEvent, { kind: K }> | undefined> {
    return new Promise((resolve) => {
      const done = (told: ContenderEvent | undefined): void => {
        clearTimeout(timer)
        this.listeners.delete(listener)
        resolve(told as Extract<ContenderEvent, { kind: K }> | undefined)
      }
      const listener = (told: ContenderEvent | undefined): void => {
        if (told === undefined || told.kind === kind) done(told)
      }
      const timer = setTimeout(() => done(undefined), timeoutMs)
      this.listeners.add(listener)
    })
  }
}

/** Ignores a line that a SIGKILL has truncated. */
function parseEvent(line: string): ContenderEvent | undefined {
  try {
    return JSON.parse(line) as ContenderEvent
  } catch {
    return undefined
  }
}
