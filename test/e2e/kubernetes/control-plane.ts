/** A control plane of Kubernetes on loopback, with the certificates that kubeadm makes. */
import { readFileSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { freePorts, until } from '../harness/index.ts'
import { background, flags, run } from './programs.ts'

const token = 'token-of-the-test'

export class ControlPlane {
  readonly directory: string
  private readonly ports: number[]
  private readonly agent: Agent

  static async make(directory: string) {
    const version = (await run('kubeadm', 'version', '-o', 'short')).stdout.trim()
    // The address is one for documentation. It is only written into certificates.
    const wishes = {
      'cert-dir': join(directory, 'pki'),
      'kubernetes-version': version,
      'apiserver-advertise-address': '192.0.2.1',
      'apiserver-cert-extra-sans': '127.0.0.1',
    }
    await run('kubeadm', 'init', 'phase', 'certs', 'all', ...flags(wishes))
    return new ControlPlane(directory, await freePorts(2))
  }

  private constructor(directory: string, ports: number[]) {
    this.directory = directory
    this.ports = ports
    this.agent = new Agent({ keepAlive: true, ca: readFileSync(this.pki('ca.crt')) })
    writeFileSync(this.pki('tokens.csv'), `${token},admin,1,system:masters\n`)
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [
        {
          name: 'test',
          cluster: { server: `https://127.0.0.1:${ports[0]}`, 'certificate-authority': this.pki('ca.crt') },
        },
      ],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    }
    writeFileSync(this.pki('kubeconfig'), JSON.stringify(config))
  }

  pki(name: string) {
    return join(this.directory, 'pki', name)
  }

  async startApiServer(which: number, urls: string[]) {
    const settings = {
      'etcd-servers': urls.join(),
      'etcd-cafile': this.pki('etcd/ca.crt'),
      'etcd-certfile': this.pki('apiserver-etcd-client.crt'),
      'etcd-keyfile': this.pki('apiserver-etcd-client.key'),
      'etcd-compaction-interval': '30s',
      'event-ttl': '45s',
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'endpoint-reconciler-type': 'none',
      'secure-port': this.ports[which],
      'tls-cert-file': this.pki('apiserver.crt'),
      'tls-private-key-file': this.pki('apiserver.key'),
      'token-auth-file': this.pki('tokens.csv'),
      'authorization-mode': 'RBAC',
      'service-account-issuer': 'https://kubernetes.example',
      'service-account-key-file': this.pki('sa.pub'),
      'service-account-signing-key-file': this.pki('sa.key'),
      'service-cluster-ip-range': '10.96.0.0/16',
    }
    const server = background('kube-apiserver', flags(settings), join(this.directory, `api-${which}.log`))
    const isReady = async () => (await this.open('GET', '/readyz', undefined, which)).resume().statusCode === 200
    await until('the API server is ready', isReady, { timeoutMs: 180_000, everyMs: 500, why: server.tail })
    return server
  }

  /** With leader election, these programs would end when the API server is away for ten seconds. */
  start(program: 'kube-controller-manager' | 'kube-scheduler') {
    const settings = { kubeconfig: this.pki('kubeconfig'), 'leader-elect': false, 'secure-port': 0 }
    const own = program === 'kube-scheduler' ? {} : { 'flex-volume-plugin-dir': join(this.directory, 'plugins') }
    return background(program, flags({ ...settings, ...own }), join(this.directory, `${program}.log`))
  }

  kubectl(...args: string[]) {
    return run(
      'kubectl',
      ...flags({ kubeconfig: this.pki('kubeconfig'), 'cache-dir': join(this.directory, 'cache') }),
      ...args,
    )
  }

  /** Gets a path, or posts an object to it. Nothing is repeated. */
  async call(path: string, body?: object, which = 0) {
    const response = await this.open(body === undefined ? 'GET' : 'POST', path, body, which)
    const answer = JSON.parse(await text(response))
    if (response.statusCode >= 300) throw new Error(`${response.statusCode} ${answer.message}`)
    return answer
  }

  /** Collects the events of one watch, which is never opened again. */
  async watch(path: string, which: number) {
    const { resourceVersion } = (await this.call(path, undefined, which)).metadata
    const response = await this.open('GET', `${path}?watch=1&resourceVersion=${resourceVersion}`, undefined, which)
    const events = []
    createInterface({ input: response })
      .on('line', (line) => events.push(JSON.parse(line)))
      .on('error', () => {})
    return events
  }

  private open(method: string, path: string, body: object | undefined, which: number) {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    return new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: '127.0.0.1', port: this.ports[which], method, path, headers, agent: this.agent }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body))
    })
  }
}
