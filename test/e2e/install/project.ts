/**
 * A user's npm project outside the checkout, in which the `install` scenario installs the package and runs commands.
 */
import { execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { atExit, expect, freePortsInRow, until } from '../harness/index.ts'

const commandMsMax = 600_000
const devMsMax = 60_000

/** The environment without the variables of the npm that runs this script. */
const environment = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_/i.test(name)))

/** A folder with a package.json, or one that will get it. */
export class Project {
  readonly directory: string
  /** The folder of the installed package. */
  readonly installed: string
  private readonly environment: NodeJS.ProcessEnv

  /** Commands run on the Node whose binary is `node`. */
  constructor(directory: string, node = process.execPath) {
    this.environment = { ...environment, PATH: dirname(node) + delimiter + environment['PATH'] }
    this.directory = directory
    this.installed = join(directory, 'node_modules/nitrostate')
    mkdirSync(directory, { recursive: true })
  }

  /**
   * Runs a command in the project and resolves with its standard output. Rejects with all output if the exit code is
   * not 0.
   */
  run(command: string, ...args: readonly string[]): Promise<string> {
    return new Promise((resolve, reject) => {
      const options = { cwd: this.directory, env: this.environment, timeout: commandMsMax } as const
      const child = spawn(command, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] })
      let out = ''
      let all = ''
      child.stdout.setEncoding('utf8').on('data', (text: string) => {
        out += text
        all += text
      })
      child.stderr.setEncoding('utf8').on('data', (text: string) => (all += text))
      child.once('error', reject)
      child.once('close', (code) => {
        if (code === 0) resolve(out)
        else reject(new Error(`${command} ${args.join(' ')} ended with ${code}:\n${all}`))
      })
    })
  }

  async install(what: string): Promise<void> {
    // From npm 12 on, packages from git must be allowed explicitly.
    const major = Number.parseInt(execFileSync('npm', ['--version'], { encoding: 'utf8', env: this.environment }), 10)
    await this.run('npm', 'install', '--no-audit', '--no-fund', ...(major >= 12 ? ['--allow-git=all'] : []), what)
    await this.run('npm', 'pkg', 'set', 'type=module')
  }

  /** Packs this folder, and resolves with the path of the archive. */
  async pack(into: string): Promise<string> {
    const name = (await this.run('npm', 'pack', '--silent', '--pack-destination', into)).trim()
    const file = join(into, name)
    expect(existsSync(file), `npm pack said ${JSON.stringify(name)}`)
    return file
  }

  /** `npx nitrostate dev` until all its nodes are healthy and `use` is done, then Ctrl-C. */
  async runDev(use?: (endpoints: string) => Promise<void>, ...flags: readonly string[]): Promise<void> {
    const ports = await freePortsInRow(3)
    const args = ['nitrostate', 'dev', '--port', String(ports[0]), ...flags]
    const child = spawn('npx', args, { cwd: this.directory, env: this.environment, detached: true, stdio: 'ignore' })
    let ended = false
    child.once('exit', () => (ended = true))
    // Signal the process group, as a terminal does.
    const interrupt = atExit(() => {
      if (child.pid !== undefined && !ended) process.kill(-child.pid, 'SIGINT')
    })
    const healthy = async (port: number): Promise<boolean> =>
      fetch(`http://127.0.0.1:${port}/health`).then(
        ({ ok }) => ok,
        () => false,
      )
    const healthyNodes = async (): Promise<number> => (await Promise.all(ports.map(healthy))).filter(Boolean).length
    const limit = { timeoutMs: devMsMax }
    await until('all nodes are healthy', async () => (await healthyNodes()) === ports.length, limit)
    await use?.(ports.map((port) => `127.0.0.1:${port}`).join(','))
    interrupt()
    await until('Ctrl-C ends them', async () => ended && (await healthyNodes()) === 0, limit)
  }
}
