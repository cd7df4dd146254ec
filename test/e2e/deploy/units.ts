/**
 * Runs the command of a systemd unit without systemd, with a socket for its notifications, and with its system calls
 * traced.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, root } from '../harness/index.ts'
import type { Image } from './image.ts'
import { RunningProcess, deployFile, output } from './processes.ts'
import type { Environment } from './processes.ts'

export const kinds = ['node', 'gateway', 'runner'] as const
export type Kind = (typeof kinds)[number]

export const unitPath = (kind: Kind): string => deployFile(`systemd/nitrostate-${kind}.service`)

/** The value of a unit's setting, or empty if it is not set. */
export function setting(kind: Kind, name: string): string {
  return new RegExp(`^${name}=(.*)$`, 'm').exec(readFileSync(unitPath(kind), 'utf8'))?.[1] ?? ''
}

/** One start of a unit. */
export interface Unit {
  readonly process: RunningProcess
  /** Its state directory. */
  readonly directory: string
  /** The notifications that it has sent so far. */
  messages(): string[]
  told(pattern: RegExp): Promise<string>
}

export class Units {
  private readonly image: Image
  private readonly directory: string
  private readonly started: RunningProcess[] = []
  private readonly traces: string[] = []

  constructor(image: Image, name: string) {
    this.image = image
    this.directory = image.volume(name)
  }

  /** `options` is the variable OPTIONS of the unit's environment file, and `env` holds the other variables. */
  async start(kind: Kind, machine: string, options: string, env: Environment = {}): Promise<Unit> {
    const own = join(this.directory, `${machine}-${kind}-${this.traces.length}`)
    const trace = `${own}.calls`
    this.traces.push(trace)
    const listener = ['/usr/bin/python3', join(root, 'test/e2e/deploy/notify_socket.py'), `${own}.socket`]
    const socket = new RunningProcess({ words: listener }, `${own}.messages`)
    await socket.until('the socket is there', () => socket.log !== '')
    const directory = this.image.volume(`${this.directory.slice(this.image.directory.length)}/${machine}-${kind}`)
    const words = setting(kind, 'ExecStart')
      .replace(`/var/lib/${setting(kind, 'StateDirectory')}`, directory)
      .replace('$OPTIONS', options)
      .split(' ')
    const forbidden = `trace=!${(await allowedCalls(kind)).map((name) => `?${name}`).join(',')}`
    // With -D the command stays the process that was started, and gets its signals.
    const watched = ['strace', '-D', '-f', '-qq', '--seccomp-bpf', '-e', 'signal=none', '-e', forbidden, '-o', trace]
    const launch = this.image.launch([...watched, ...words], { NOTIFY_SOCKET: `${own}.socket`, ...env })
    const process = new RunningProcess(launch, `${own}.log`)
    this.started.push(socket, process)
    const messages = (): string[] =>
      socket.log
        .split('\n')
        .slice(1, -1)
        .map((line) => JSON.parse(line) as string)
    const told = (pattern: RegExp): Promise<string> =>
      process.until(`it tells ${pattern}`, () => messages().find((one) => pattern.test(one)))
    return { process, directory, messages, told }
  }

  /** The system calls that were made although `SystemCallFilter` does not allow them. */
  forbiddenCalls(): string[] {
    return [...new Set(this.traces.flatMap((path) => readFileSync(path, 'utf8').match(/(?<=^\d+ +)\w+(?=\()/gm) ?? []))]
  }

  /** Writes a file that all machines share, and returns its path. */
  file(name: string, content: string): string {
    writeFileSync(join(this.directory, name), content)
    return join(this.directory, name)
  }

  /** The folder of a worker with this code. */
  worker(name: string, code: string): string {
    const folder = this.image.volume(`code/${name}`)
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
    writeFileSync(join(folder, 'service.js'), code)
    return folder
  }

  async close(): Promise<void> {
    for (const one of this.started.toReversed()) await one.stop()
  }
}

let groups: Promise<string> | undefined

async function allowedCalls(kind: Kind): Promise<string[]> {
  const listing = await (groups ??= output({ words: ['systemd-analyze', 'syscall-filter', '--no-pager'] }))
  const callsOf = (name: string): string[] => {
    if (!name.startsWith('@')) return [name]
    const [, lines] = new RegExp(`^${name}\\n((?: +.*\\n)+)`, 'm').exec(listing) ?? []
    expect(lines !== undefined, `systemd knows no group ${name}`)
    return (lines.match(/(?<=^ +)[@\w-]+$/gm) ?? []).flatMap(callsOf)
  }
  return [...new Set(`@default ${setting(kind, 'SystemCallFilter')}`.split(' ').flatMap(callsOf))]
}
