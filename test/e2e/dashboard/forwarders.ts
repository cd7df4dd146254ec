/** Puts a dashboard behind nginx, with the configuration that the manual shows, or behind a TCP tunnel. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { TestProcess, expect, freePorts, root } from '../harness/index.ts'
import { onPath } from './fixture.ts'

export interface Forwarder extends AsyncDisposable {
  /** The address that the browser opens. */
  readonly url: string
}

/** Debian puts it into a folder that only root has on its PATH. */
export const nginxPath: string | undefined = onPath('nginx') ?? ['/usr/sbin/nginx'].find(existsSync)

function manualsConfiguration(): string {
  const page = readFileSync(join(root, 'docs/reference/dashboard-port.md'), 'utf8')
  const [, block] = /^```nginx\n([^`]+)```/m.exec(page) ?? []
  expect(block !== undefined, 'the manual shows no configuration for nginx')
  return block
}

/** Only addresses and paths differ from the manual, unless `edit` makes a mistake on purpose. */
export async function startNginx(
  parent: string,
  dashboardUrl: string,
  edit = (configuration: string): string => configuration,
): Promise<Forwarder> {
  const directory = mkdtempSync(join(parent, 'nginx-'))
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout ops.key'
  const request = `req -x509 ${key} -subj /CN=localhost -days 2 -out ops.crt`
  execFileSync('openssl', request.split(' '), { cwd: directory, stdio: 'pipe' })
  const [port] = await freePorts(1)
  const url = `https://localhost:${port}`
  const site = edit(manualsConfiguration())
    .replaceAll('http://127.0.0.1:8082', dashboardUrl)
    .replaceAll('https://ops.example.com', url)
    .replaceAll('ops.example.com', 'localhost')
    .replaceAll('/etc/ssl', directory)
    .replace(/listen \d+/, `listen 127.0.0.1:${port}`)
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((one) => `${one}_temp_path ${one};`)
  const process = 'daemon off; master_process off; pid nginx.pid; error_log stderr notice; events {}'
  writeFileSync(join(directory, 'nginx.conf'), `${process}\nhttp { access_log off; ${folders.join(' ')}\n${site}}`)
  const nginx = new TestProcess(nginxPath ?? 'nginx', ['-e', 'stderr', '-p', directory, '-c', 'nginx.conf'])
  await nginx.wrote(/getrlimit|nginx\/\d/)
  return { url, [Symbol.asyncDispose]: async () => void (await nginx.kill()) }
}

/** Forwards a free port to the dashboard's, as `ssh -L` does. */
export async function startTunnel(dashboardUrl: string): Promise<Forwarder> {
  const open = new Set<Socket>()
  const server = createServer((near) => {
    open.add(near)
    pipeline(near, connect(Number(new URL(dashboardUrl).port), '127.0.0.1'), near, () => open.delete(near))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://localhost:${(server.address() as AddressInfo).port}`,
    [Symbol.asyncDispose]() {
      for (const socket of open) socket.destroy()
      return server[Symbol.asyncDispose]()
    },
  }
}
