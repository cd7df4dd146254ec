/**
 * The fixture of the end-to-end tests of runners: a cluster, the CLI with its own home directory, runners, and folders
 * of code.
 *
 * Services outlive their runners, so the fixture finds their processes in /proc and kills them, even if the script
 * fails or is interrupted.
 */
import { mkdirSync, readFileSync, readdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Client } from '../../../src/client/index.ts'
import { readReport, reportedAt, reportsPrefix } from '../../../src/platform/runner/codec.ts'
import type { InstanceId, Report as InstanceReport } from '../../../src/platform/runner/codec.ts'
import { atExit, expect, mainPath, sleep, until } from '../harness/index.ts'
import type { CliRun, Cluster } from '../harness/index.ts'
import { Daemon } from './daemon.ts'

/** A process of a service, or one that it has started. */
export interface ServiceProcess {
  readonly pid: number
  readonly group: number
  /** The name of the runner's directory. */
  readonly host: string
  readonly namespace: string
  readonly name: string
  readonly instance: number
  readonly command: string
}

export interface CommandOptions {
  /** Default: the fixture's directory. */
  readonly cwd?: string
  readonly environment?: Readonly<Record<string, string>>
}

type Line = string | readonly string[]

const wordsOf = (line: Line): readonly string[] => (typeof line === 'string' ? line.split(' ') : line)

export class RunnerFixture {
  readonly cluster: Cluster
  /** A client with all permissions. */
  readonly client: Client
  readonly directory: string
  /** The environment of all commands. */
  readonly environment: Record<string, string | undefined>
  /** The executable that commands and runners are started with. */
  main: string = mainPath
  private readonly daemons: Daemon[] = []
  private readonly endServices: () => void

  constructor(cluster: Cluster, client: Client, directory: string) {
    mkdirSync(directory, { recursive: true })
    this.cluster = cluster
    this.client = client
    this.directory = realpathSync(directory)
    const inherited = Object.entries(process.env).filter(([name]) => !/^(?:NITROSTATE_|NODE_OPTIONS$)/.test(name))
    this.environment = {
      ...Object.fromEntries(inherited),
      XDG_CONFIG_HOME: join(this.directory, 'config'),
      NITROSTATE_ENDPOINTS: cluster.endpoints().join(','),
    }
    this.endServices = atExit(() => {
      for (const daemon of this.daemons) daemon.signal('SIGKILL')
      for (const { pid } of this.processes()) signal(pid, 'SIGKILL')
    })
  }

  /** Writes a folder of code, and returns its path. */
  folder(name: string, files: Readonly<Record<string, string>>): string {
    const folder = join(this.directory, name)
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), text)
    }
    return folder
  }

  /** Starts `nitrostate ...`, whose messages go into NAME.log. */
  start(name: string, line: Line, { cwd = this.directory, environment }: CommandOptions = {}): Daemon {
    const daemon = new Daemon({
      args: wordsOf(line),
      cwd,
      environment: { ...this.environment, ...environment },
      logPath: join(this.directory, `${name}.log`),
      main: this.main,
    })
    this.daemons.push(daemon)
    return daemon
  }

  /** Runs `nitrostate ...`, which must exit within three minutes. */
  async run(line: Line, options?: CommandOptions): Promise<CliRun> {
    const command = this.start('commands', line, options)
    command.closeInput()
    const timer = setTimeout(() => command.signal('SIGKILL'), 180_000)
    const { code } = await command.ended
    clearTimeout(timer)
    return { code, out: command.out, err: command.err }
  }

  /** Runs a command that must succeed, and returns its output. */
  async ok(line: Line, options?: CommandOptions): Promise<string> {
    const { code, out, err } = await this.run(line, options)
    expect(code === 0, () => `nitrostate ${wordsOf(line).join(' ')}: exit code ${code}\n${out}${err}`)
    return out.trimEnd()
  }

  /** Starts the runner of a host, in the directory of that name. */
  startRunner(host: string, args: readonly string[] = []): Daemon {
    const place = ['--name', host, '--data-dir', join(this.directory, host)]
    return this.start(host, ['service', 'runner', ...place, '--exit-with-parent', ...args])
  }

  /** Like `startRunner`, and waits until the runner has registered. */
  async runner(host: string, args: readonly string[] = []): Promise<Daemon> {
    const runner = this.startRunner(host, args)
    await runner.wrote(/the runner is ready/)
    return runner
  }

  /** The instance reports of one service, or of all services of a namespace. */
  async reports(name?: string, namespace = 'default'): Promise<readonly (InstanceId & InstanceReport)[]> {
    const { entries } = await this.client.store.range({ prefix: reportsPrefix(namespace, name) })
    return entries.flatMap((entry) => {
      const place = reportedAt(entry.keyText())
      return place === undefined ? [] : { ...place, ...readReport(entry.value) }
    })
  }

  /** Waits until a service has exactly `count` instances, all of them ready. */
  ready(name: string, count = 1, namespace = 'default'): ReturnType<RunnerFixture['reports']> {
    let last = ''
    const look = async (): Promise<Awaited<ReturnType<RunnerFixture['reports']>> | false> => {
      const reports = await this.reports(name, namespace)
      last = reports.map((one) => JSON.stringify(one)).join('\n')
      return reports.length === count && reports.every(({ state }) => state === 'ready') && reports
    }
    return until(`${count} of ${name} are ready`, look, { timeoutMs: 60_000, why: () => last })
  }

  /** The live processes, of one service or of all, that runners below the fixture's directory have started. */
  processes(of?: string): readonly ServiceProcess[] {
    return readdirSync('/proc').flatMap((pid) => {
      if (!/^\d+$/.test(pid)) return []
      try {
        const variables = `\0${readFileSync(`/proc/${pid}/environ`, 'utf8')}`
        const [, namespace = '', name = '', instance] =
          /\0NITROSTATE_APP_INSTANCE=\w+\/(.+?)\/(.+?)\/(\d+)/.exec(variables) ?? []
        const [, home = '', host = ''] = /\0HOME=([^\0]*\/([^/\0]+))\/home\0/.exec(variables) ?? []
        if (instance === undefined || !home.startsWith(`${this.directory}/`) || name !== (of ?? name)) return []
        const group = Number(readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/.*\) /s, '').split(' ')[2])
        const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trimEnd()
        return { pid: Number(pid), group, host, namespace, name, instance: Number(instance), command }
      } catch {
        // It has ended, or is another user's.
        return []
      }
    })
  }

  /** Stops all remaining processes, and removes services, hosts and leases from the cluster. */
  async close(): Promise<void> {
    await Promise.race([Promise.all(this.daemons.map((daemon) => daemon.stop())), sleep(5_000)])
    await Promise.all(this.daemons.map((daemon) => daemon.kill()))
    this.endServices()
    const { store, leases } = this.client
    await Promise.allSettled((await leases.list()).map((lease) => leases.revoke(lease)))
    await store.deleteRange({ prefix: '\0n' })
  }
}

/** Signals a process that the fixture has found, and that may have exited since. */
export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    if (pid > 1) process.kill(pid, name)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}

/** Runs a part with its own fixture. The part must leave a majority of the servers running. */
export async function withFixture(
  cluster: Cluster,
  directory: string,
  part: string,
  run: (fixture: RunnerFixture) => Promise<void>,
): Promise<void> {
  const fixture = new RunnerFixture(cluster, await cluster.client(), join(directory, part))
  try {
    await run(fixture)
  } finally {
    await fixture.close()
  }
}
