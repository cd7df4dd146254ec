/** A node with the routes of a server, on a free port of this machine. */
import { silentLogger, systemClock, systemScheduler } from '../../base/index.ts'
import { etcdGateway, etcdVersion } from '../../src/platform/gateway/etcd/index.ts'
import { openNode } from '../../src/node/index.ts'
import type { Node } from '../../src/node/index.ts'
import { http2Routes, httpRoutes } from '../../src/server/http.ts'
import type { HttpSources } from '../../src/server/http.ts'
import { nodeCrypto } from '../../src/disk/index.ts'

export interface TestServer extends AsyncDisposable {
  readonly node: Node
  /** `http://host:port`. */
  readonly url: string
}

/**
 * Starts the node with authentication enabled. root has the password `secret`; ada, who may read and write `app/`, has
 * `lovelace`.
 */
export async function serve(...origins: string[]): Promise<TestServer> {
  const allowOrigins = new Set(origins)
  let node: Node | undefined = undefined
  const opened = (): Node => node as unknown as Node
  const sources: HttpSources = {
    version: '1.2.3',
    etcdVersion,
    metrics: { contentType: 'text/plain', render: async () => '' },
    allowOrigins,
    status: () => opened().status(),
    etcd: (request, response) => etcd.request(request, response),
    auth: () => opened().auth,
    scheduler: systemScheduler,
  }
  const ports = { clock: systemClock, scheduler: systemScheduler, crypto: nodeCrypto, logger: silentLogger }
  const etcd = etcdGateway({ ...ports, node: opened, http: http2Routes(sources), allowOrigins })
  node = await openNode({
    listen: '127.0.0.1:0',
    http: httpRoutes(sources),
    webSocket: etcd.webSocket,
    allowOrigin: origins,
    http2: (socket) => etcd.connection(socket),
  })
  await node.ready()
  const { auth } = node
  await auth.userAdd('root', { password: 'secret' })
  await auth.userGrantRole('root', 'root')
  await auth.userAdd('ada', { password: 'lovelace' })
  await auth.roleAdd('app')
  await auth.roleGrantPermission('app', { access: 'readwrite', key: 'app/', rangeEnd: 'app0' })
  await auth.userGrantRole('ada', 'app')
  await auth.enable()
  // An authority is founded by the first invite, if the node has not done it yet.
  await node.trust.invite({ user: 'ada' })
  return {
    node,
    url: `http://${node.address}`,
    async [Symbol.asyncDispose]() {
      etcd.close()
      await opened().close()
    },
  }
}
