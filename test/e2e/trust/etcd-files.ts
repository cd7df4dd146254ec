/** Exports certificate files with `login --etcd`, and runs `etcdctl` with them, for the TLS tests. */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { atExit, expect } from '../harness/index.ts'
import type { CliRun } from '../harness/index.ts'
import type { Machine } from './machine.ts'

const variable = /(ETCDCTL_\w+)=('[^']*'|\S+)/g
const timeoutFlags = ['--dial-timeout=10s', '--command-timeout=10s']

/** A running `etcdctl` command. */
export interface RunningCtl {
  readonly out: () => string
  readonly ended: Promise<CliRun>
  readonly kill: () => void
}

export class EtcdFiles {
  private readonly variables: Readonly<Record<string, string>>

  /** Writes the files of the user who is logged in on `machine`. */
  static async write(machine: Machine): Promise<EtcdFiles> {
    const printed = await machine.ok(['login', '--etcd', join(machine.home, 'certs')])
    const found = [...printed.matchAll(variable)].map(([, name = '', value = '']) => [name, value.replaceAll("'", '')])
    const files = new EtcdFiles(Object.fromEntries(found) as Record<string, string>)
    expect(found.length === 5, `login --etcd prints other variables than expected:\n${printed}`)
    return files
  }

  private constructor(variables: Readonly<Record<string, string>>) {
    this.variables = variables
  }

  get endpoints(): readonly string[] {
    return this.variables['ETCDCTL_ENDPOINTS']?.split(',') ?? []
  }

  /** Where the files are: those of the authority, the certificate and the key. */
  get paths(): { readonly authority: string; readonly certificate: string; readonly key: string } {
    const { ETCDCTL_CACERT: authority = '', ETCDCTL_CERT: certificate = '', ETCDCTL_KEY: key = '' } = this.variables
    return { authority, certificate, key }
  }

  /** The contents of the files. */
  get contents(): { readonly authority: Buffer; readonly certificate: Buffer; readonly key: Buffer } {
    const { authority, certificate, key } = this.paths
    return { authority: readFileSync(authority), certificate: readFileSync(certificate), key: readFileSync(key) }
  }

  at(...endpoints: readonly string[]): EtcdFiles {
    return new EtcdFiles({ ...this.variables, ETCDCTL_ENDPOINTS: endpoints.join(',') })
  }

  /** Only the authority's file, for a client without a certificate. */
  get nobody(): EtcdFiles {
    const { ETCDCTL_CERT: _certificate, ETCDCTL_KEY: _key, ...others } = this.variables
    return new EtcdFiles(others)
  }

  /** Runs `etcdctl` to its end. */
  ctl(args: readonly string[]): Promise<CliRun> {
    return this.start(args).ended
  }

  /** The output of a command that must succeed. */
  async ok(...args: readonly string[]): Promise<string> {
    const { code, out, err } = await this.ctl(args)
    expect(code === 0, `etcdctl ${args.join(' ')}: exit code ${code}\n${out}${err}`)
    return out.trimEnd()
  }

  start(args: readonly string[]): RunningCtl {
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('ETCDCTL_'))
    const child = spawn('etcdctl', [...timeoutFlags, ...args], {
      env: { ...Object.fromEntries(inherited), ...this.variables },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const kill = atExit(() => void child.kill('SIGKILL'))
    let [out, err] = ['', '']
    child.stdout.setEncoding('utf8').on('data', (text: string) => (out += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (err += text))
    const ended = new Promise<CliRun>((resolve, reject) => {
      child.once('error', (error) => reject(new Error(`etcdctl: ${error.message}: is etcd-client installed?`)))
      child.once('close', (code) => resolve({ code, out, err }))
    })
    return { out: () => out, ended, kill }
  }
}
