/** Starts a PostgreSQL server with its default settings, which sync every commit. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { freePorts } from '../cluster/process.ts'

/** Debian keeps the programs outside PATH. */
const debian = '/usr/lib/postgresql'

/** The folder of the programs, and their version; undefined if they are not installed. */
export function findPostgres(): { readonly folder: string; readonly version: string } | undefined {
  const versions = existsSync(debian) ? readdirSync(debian).toSorted((a, b) => Number(b) - Number(a)) : []
  const folders = [...(process.env['PATH'] ?? '').split(delimiter), ...versions.map((one) => join(debian, one, 'bin'))]
  const folder = folders.find((one) => ['initdb', 'postgres'].every((name) => existsSync(join(one, name))))
  if (folder === undefined) return undefined
  return { folder, version: execFileSync(join(folder, 'postgres'), ['--version'], { encoding: 'utf8' }).trim() }
}

/** Resolves before the server takes connections. */
export async function startPostgres(
  data: string,
  folder: string,
): Promise<{ readonly address: string; stop(): Promise<unknown> }> {
  mkdirSync(data)
  // PostgreSQL refuses to run as root.
  const account = process.getuid?.() === 0 ? { uid: idOfPostgres('-u'), gid: idOfPostgres('-g') } : undefined
  if (account !== undefined) {
    chmodSync(dirname(data), 0o711)
    chownSync(data, account.uid, account.gid)
  }
  const options = { ...account, cwd: data, env: { LC_ALL: 'C' } }
  const making = ['-D', data, '-U', 'bench', '--auth=trust', '--encoding=UTF8', '--no-sync']
  execFileSync(join(folder, 'initdb'), making, options)
  const [port] = await freePorts(1)
  const serving = ['-D', data, '-h', '127.0.0.1', '-p', String(port), '-c', 'unix_socket_directories=']
  const server = spawn(join(folder, 'postgres'), serving, { ...options, stdio: 'ignore' })
  const ended = once(server, 'close')
  return {
    address: `postgres://bench@127.0.0.1:${port}/postgres?sslmode=disable`,
    stop() {
      server.kill('SIGQUIT')
      return ended
    },
  }
}

function idOfPostgres(option: string): number {
  return Number(execFileSync('id', [option, 'postgres'], { encoding: 'utf8' }))
}
