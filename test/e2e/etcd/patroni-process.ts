/** Starts a real Patroni with its own PostgreSQL, using a NitroState cluster in place of etcd. */
import { execFileSync, spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { chownSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { atExit, until } from '../harness/index.ts'

/** Where Debian has the programs of PostgreSQL, by version. */
const versions = '/usr/lib/postgresql'
/** The name of the PostgreSQL cluster. */
export const scope = 'e2e'

export interface PatroniOptions {
  readonly name: string
  /** `host:port` of servers. */
  readonly hosts: readonly string[]
  readonly restPort: number
  readonly postgresPort: number
}

/** A running Patroni. */
export class PatroniProcess {
  /** The URL of Patroni's REST API. */
  readonly url: string
  private readonly directory = mkdtempSync(join(tmpdir(), 'nitrostate-patroni-'))
  private readonly child: ChildProcess
  private readonly forget: () => void
  private said = ''

  constructor(options: PatroniOptions) {
    this.url = `http://127.0.0.1:${options.restPort}`
    const file = join(this.directory, 'patroni.yml')
    writeFileSync(file, JSON.stringify(configOf(options, this.directory)))
    mkdirSync(join(this.directory, 'data'), { mode: 0o700 })
    const owner = ownerOf(process.getuid?.())
    if (owner !== undefined)
      for (const path of [this.directory, file, join(this.directory, 'data')]) chownSync(path, owner.uid, owner.gid)
    this.child = spawn('/usr/bin/patroni', [file], { ...owner, cwd: this.directory, stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [this.child.stdout, this.child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => (this.said += text))
    this.forget = atExit(() => this.destroy())
  }

  /** The end of its log. */
  get log(): string {
    return this.said.split('\n').slice(-15).join('\n')
  }

  /** Whether Patroni has this role. It answers 200 on the path of its current role. */
  async answers(role: 'leader' | 'replica'): Promise<boolean> {
    return (await fetch(`${this.url}/${role}`)).status === 200
  }

  /** Kills Patroni and its PostgreSQL. Their data is not needed. */
  async stop(): Promise<void> {
    this.child.kill('SIGKILL')
    await until('PostgreSQL has ended', () => !this.endPostgres())
    this.forget()
  }

  /** Stops PostgreSQL, which would outlive Patroni. Returns false if it is not running. */
  private endPostgres(): boolean {
    try {
      const [pid] = readFileSync(join(this.directory, 'data/postmaster.pid'), 'utf8').split('\n')
      return process.kill(Number(pid), 'SIGQUIT')
    } catch {
      return false
    }
  }

  private destroy(): void {
    this.child.kill('SIGKILL')
    this.endPostgres()
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 })
  }
}

/** PostgreSQL refuses to run as root: then it runs as the user that Debian has made for it. */
function ownerOf(uid: number | undefined): { readonly uid: number; readonly gid: number } | undefined {
  if (uid !== 0) return undefined
  const idOf = (kind: '-u' | '-g'): number => Number(execFileSync('id', [kind, 'postgres'], { encoding: 'utf8' }))
  return { uid: idOf('-u'), gid: idOf('-g') }
}

function configOf({ name, hosts, restPort, postgresPort }: PatroniOptions, directory: string): unknown {
  const rest = `127.0.0.1:${restPort}`
  const postgres = `127.0.0.1:${postgresPort}`
  const version = readdirSync(versions).toSorted((one, other) => Number(other) - Number(one))[0] ?? ''
  return {
    scope,
    name,
    restapi: { listen: rest, connect_address: rest },
    etcd3: { hosts },
    bootstrap: {
      dcs: {
        ttl: 20,
        loop_wait: 1,
        retry_timeout: 5,
        postgresql: { parameters: { fsync: 'off', shared_buffers: '16MB' } },
      },
      initdb: [{ encoding: 'UTF8' }, { auth: 'trust' }, 'no-sync'],
      pg_hba: ['local all all trust', 'host all all 127.0.0.1/32 trust', 'host replication all 127.0.0.1/32 trust'],
    },
    postgresql: {
      listen: postgres,
      connect_address: postgres,
      bin_dir: join(versions, version, 'bin'),
      data_dir: join(directory, 'data'),
      pgpass: join(directory, 'pgpass'),
      parameters: { unix_socket_directories: directory },
      authentication: {
        superuser: { username: 'postgres' },
        replication: { username: 'replicator', password: 'secret' },
      },
    },
  }
}
