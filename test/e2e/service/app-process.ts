/** Compiles the test apps in `apps/` as users would, and runs them as child processes. */
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { atExit, expect, CheckFailed, root, until } from '../harness/index.ts'
import type { Exit } from '../harness/index.ts'

/** Inside the project, so that `nitrostate/service` resolves to its build. */
const compiled = join(root, 'build/e2e-service')
/** Added to each app, so that it exits however this script does. The IPC channel does not keep the app alive. */
const endWithScript = "process.once('disconnect', () => process.exit(1)); process.channel?.unref()"

/** Compiles all programs of a folder. Names must be unique across folders. Imported packages are not bundled. */
export async function compileApps(folder = new URL('apps', import.meta.url)): Promise<void> {
  const sources = fileURLToPath(folder)
  const entryPoints = readdirSync(sources).map((name) => join(sources, name))
  const shape = { bundle: true, packages: 'external', format: 'esm', platform: 'node', target: 'node26' } as const
  await build({ ...shape, entryPoints, outdir: compiled, banner: { js: endWithScript }, logLevel: 'warning' })
}

/** On a busy machine Node alone takes seconds to start. */
const hangTimeoutMs = 60_000

export interface AppStart {
  readonly args?: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  /** The directory it runs in, which is its home, too. */
  readonly directory: string
  /** Strings to replace in the program's code, such as a port. */
  readonly texts?: Readonly<Record<string, string>>
}

let started = 0

/** An app, running or ended. */
export class AppProcess {
  readonly name: string
  out = ''
  err = ''
  readonly ended: Promise<Exit>
  private exit: Exit | undefined
  private readonly child: ChildProcess

  constructor(name: string, { args = [], environment = {}, directory, texts = {} }: AppStart) {
    this.name = name
    mkdirSync(directory, { recursive: true })
    const inherited = Object.entries(process.env).filter(([key]) => !/^(?:NITROSTATE_|NODE_OPTIONS$)/.test(key))
    const home = { HOME: directory, XDG_CONFIG_HOME: '' }
    this.child = spawn(process.execPath, [programOf(name, texts), ...args], {
      cwd: directory,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: { ...Object.fromEntries(inherited), ...home, ...environment },
    })
    const forget = atExit(() => void this.child.kill('SIGKILL'))
    this.child.stdout?.setEncoding('utf8').on('data', (text: string) => (this.out += text))
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.err += text))
    this.ended = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        this.exit = { code, signal }
        forget()
        resolve(this.exit)
      })
    })
  }

  get pid(): number {
    return this.child.pid ?? 0
  }

  get running(): boolean {
    return this.exit === undefined
  }

  /** Waits for output that matches. Fails at once if the app exits first. */
  async prints(pattern: RegExp, timeoutMs = hangTimeoutMs): Promise<string> {
    const found = await until(
      `${this.name} prints ${pattern}`,
      () => pattern.exec(this.out)?.[0] ?? (this.running ? undefined : ''),
      { timeoutMs, everyMs: 5, why: () => this.told },
    )
    if (found === '') throw new CheckFailed(`${this.name} has ended without printing ${pattern}:\n${this.told}`)
    return found
  }

  /** Waits until it has ended by itself, without an error. */
  async ends(timeoutMs = hangTimeoutMs): Promise<void> {
    await until(`${this.name} ends`, () => !this.running, { timeoutMs, everyMs: 5, why: () => this.told })
    expect(
      this.exit?.code === 0,
      () => `${this.name} ended with ${this.exit?.code ?? this.exit?.signal}:\n${this.told}`,
    )
  }

  /** Shuts the app down gracefully. */
  async stop(): Promise<void> {
    this.child.kill('SIGTERM')
    await this.ends()
  }

  /** Kills the app without letting it clean up. */
  kill(): Promise<Exit> {
    this.child.kill('SIGKILL')
    return this.ended
  }

  /** Requests a report over IPC, from an app that supports it. */
  ask<T>(): Promise<T> {
    return new Promise((resolve, reject) => {
      this.child.once('message', (answer) => resolve(answer as T))
      void this.ended.then(() => reject(new CheckFailed(`${this.name} has ended:\n${this.told}`)))
      this.child.send('tell')
    })
  }

  /** The end of the app's output. */
  get told(): string {
    return `${this.out}${this.err}`.slice(-4_000)
  }
}

function programOf(name: string, texts: Readonly<Record<string, string>>): string {
  const path = join(compiled, `${name}.js`)
  if (Object.keys(texts).length === 0) return path
  let program = readFileSync(path, 'utf8')
  for (const [text, other] of Object.entries(texts)) {
    expect(program.includes(text), `${name} does not have ${text}`)
    program = program.replaceAll(text, other)
  }
  const changed = join(compiled, `${name}-${process.pid}-${++started}.js`)
  writeFileSync(changed, program)
  atExit(() => rmSync(changed, { force: true }))
  return changed
}
