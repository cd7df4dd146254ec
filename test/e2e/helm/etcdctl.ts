/** Runs etcdctl as in a pod. A proxy on loopback stands in for DNS and the Service, so that TLS sees the real names. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { output } from '../deploy/processes.ts'
import { namespace } from './release.ts'
import type { Release } from './release.ts'

export const asRoot = '--cert=root.crt --key=root.key'

/** The returned function keeps the files that the Secret has now. */
export async function etcdctlOf(release: Release) {
  const cwd = release.pods.image.volume('etcdctl')
  for (const [key, text] of Object.entries(release.pods.secrets.get('nitrostate-tls')))
    writeFileSync(join(cwd, key), text)
  const proxy = createServer().on('connect', ({ url }, socket) => {
    const pod = release.all.find(({ host }) => url.startsWith(`${host}:`)) ?? release.running.at(-1)
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(socket, connect(pod.port('node'), '127.0.0.1'), socket, () => {})
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const env = { PATH: process.env['PATH'], HTTPS_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` }
  return (line: string, address = `nitrostate.${namespace}.svc:7401`) => {
    const flags = [`--endpoints=https://${address}`, '--cacert=ca.crt', '--dial-timeout=20s', '--command-timeout=20s']
    return output({ words: ['etcdctl', ...flags, ...line.split(' ')], cwd, env })
  }
}
