/**
 * Emulates Kubernetes by running pods as local processes from the image folder. Commands, variables and probes come
 * from the manifests, but mounts become folders, and each pod port becomes a free port of 127.0.0.1. Pods keep their
 * host names, which resolve only while the pod exists.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, freePorts } from '../harness/index.ts'
import type { Container, Workload } from './manifests.ts'
import { entrypoint } from './image.ts'
import type { Image } from './image.ts'
import { RunningProcess, output, overTls } from './processes.ts'
import type { Environment } from './processes.ts'

/** Replaces the cluster's DNS in each process: a name resolves to 127.0.0.1 if it has a file in this folder. */
const resolver = `const dns = require('node:dns')
const { lookup } = dns
dns.lookup = (host, ...rest) => {
  if (host === '127.0.0.1' || require('node:fs').existsSync(__dirname + '/' + host)) return lookup('127.0.0.1', ...rest)
  process.nextTick(rest.at(-1), Object.assign(new Error('getaddrinfo ENOTFOUND ' + host), { code: 'ENOTFOUND' }))
}`

/** The environment of a process that resolves only the names in this folder. */
export function networkOf(names: string): Environment {
  writeFileSync(join(names, 'resolver.cjs'), resolver)
  return { NODE_OPTIONS: `--require ${join(names, 'resolver.cjs')}` }
}

export const asOwner = '--data-dir /var/lib/nitrostate/data'

type ProbeName = 'startupProbe' | 'livenessProbe' | 'readinessProbe'

export class Pods {
  readonly image: Image
  /** Values by Secret name and key. */
  readonly secrets = new Map<string, Readonly<Record<string, string>>>()
  /** The environment of every process in the emulated cluster network. */
  readonly network: Environment
  readonly names: string
  private readonly all: Pod[] = []

  constructor(image: Image) {
    this.image = image
    this.names = image.volume('kubernetes/names')
    this.network = networkOf(this.names)
  }

  /** Adds a pod without starting it. */
  async add(workload: Workload, suffix: string | number): Promise<Pod> {
    const [container] = workload.spec.template.spec.containers
    const free = await freePorts(container.ports.length)
    const ports = new Map(container.ports.map(({ containerPort }, at) => [containerPort, free[at] ?? 0]))
    const pod = new Pod(this, workload, `${workload.metadata.name}-${suffix}`, ports)
    this.all.push(pod)
    return pod
  }

  /** Replaces pod ports in the text with their local ports. Fails on an address that belongs to no pod. */
  rewired(text: string, own: Pod): string {
    return text.replaceAll(/([\w.-]+|\[::\]):(\d{4,5})\b/g, (address, host: string, port: string) => {
      const isOwn = ['0.0.0.0', '[::]', '127.0.0.1'].includes(host)
      const other = (isOwn ? own : this.all.find((pod) => pod.host === host))?.ports.get(Number(port))
      expect(other !== undefined, `no pod has the address ${address}`)
      return `${isOwn ? '127.0.0.1' : host}:${other}`
    })
  }

  async close(): Promise<void> {
    await Promise.all(this.all.map(async (pod) => pod.process?.stop('SIGKILL')))
  }
}

export class Pod {
  readonly name: string
  /** The DNS name, if the pod belongs to a StatefulSet. */
  readonly host: string
  readonly ports: ReadonlyMap<number, number>
  process: RunningProcess | undefined
  /** What the next start runs. */
  workload: Workload
  private starts = 0
  private readonly pods: Pods

  constructor(pods: Pods, workload: Workload, name: string, ports: ReadonlyMap<number, number>) {
    this.pods = pods
    this.workload = workload
    this.name = name
    this.host = `${name}.${workload.spec.serviceName}.${workload.metadata.namespace}.svc`
    this.ports = ports
  }

  /** Starts its container, with the Secrets as they are now. */
  start(): RunningProcess {
    const { command = entrypoint, args = [] } = this.container
    const { image, names } = this.pods
    for (const { name } of this.container.volumeMounts) this.mount(name)
    if (this.workload.kind === 'StatefulSet') writeFileSync(join(names, this.host), '')
    const variables = this.variables()
    const words = [...command, ...args].map((word) => this.placed(expanded(word, variables)))
    this.process = new RunningProcess(
      image.launch(words, this.environment()),
      join(image.directory, `${this.name}-${++this.starts}.log`),
    )
    return this.process
  }

  /** As `kubectl delete pod`: only claimed volumes stay. Resolves with the exit code. */
  async delete(signal?: NodeJS.Signals): Promise<number | null | undefined> {
    const exit = await this.process?.stop(signal)
    rmSync(join(this.pods.names, this.host), { force: true })
    for (const { name } of this.workload.spec.template.spec.volumes) this.wipe(name)
    return exit?.code
  }

  wipe(volume: string): void {
    rmSync(this.folder(volume), { recursive: true, force: true })
  }

  /** As `kubectl exec`. */
  exec(line: string): Promise<string> {
    return output(this.pods.image.launch(this.placed(line).split(' '), this.environment()))
  }

  /** Reads a file of the container. */
  read(path: string): string {
    return readFileSync(this.placed(path), 'utf8')
  }

  port(name: string): number {
    return this.ports.get(this.container.ports.find((one) => one.name === name)?.containerPort ?? 0) ?? 0
  }

  /** Runs a probe as the kubelet does: by the pod's address, and without verifying the certificate. */
  async passes(probe: ProbeName): Promise<boolean> {
    const { scheme, port, path } = this.container[probe].httpGet
    expect(scheme === 'HTTPS', `${probe} is not encrypted`)
    const headers = { host: `10.1.2.3:${this.port(port)}`, 'user-agent': 'kube-probe/1.32', accept: '*/*' }
    const [status] = await overTls(this.port(port), path, { headers, servername: '' })
    return status >= 200 && status < 400
  }

  async until(...probes: readonly ProbeName[]): Promise<void> {
    expect(this.process !== undefined, `${this.name} has not started`)
    for (const probe of probes) await this.process.until(`${this.name} passes its ${probe}`, () => this.passes(probe))
  }

  ready(): Promise<void> {
    return this.until('startupProbe', 'livenessProbe', 'readinessProbe')
  }

  private get container(): Container {
    return this.workload.spec.template.spec.containers[0]
  }

  private folder(volume: string): string {
    return join(this.pods.image.directory, 'kubernetes', this.name, volume)
  }

  private mount(name: string): void {
    const { template, volumeClaimTemplates = [] } = this.workload.spec
    const volume = template.spec.volumes.find((one) => one.name === name)
    expect(
      volume !== undefined || volumeClaimTemplates.some((one) => one.metadata.name === name),
      `there is no volume ${name}`,
    )
    const secret = volume?.secret
    if (secret !== undefined) this.wipe(name)
    if (!existsSync(this.folder(name))) this.pods.image.volume(join('kubernetes', this.name, name))
    if (secret === undefined) return
    const keys = this.pods.secrets.get(secret.secretName)
    expect(keys !== undefined || secret.optional === true, `there is no Secret ${secret.secretName}`)
    for (const [key, text] of Object.entries(keys ?? {}))
      writeFileSync(join(this.folder(name), key), text, { mode: 0o444 })
  }

  private variables(): Record<string, string> {
    const fields: Environment = { 'metadata.name': this.name, 'metadata.namespace': this.workload.metadata.namespace }
    const variables: Record<string, string> = {}
    for (const { name, value = '', valueFrom } of this.container.env ?? []) {
      variables[name] =
        valueFrom === undefined ? expanded(value, variables) : (fields[valueFrom.fieldRef.fieldPath] ?? '')
    }
    return variables
  }

  private environment(): Environment {
    const own = Object.entries(this.variables()).map(([name, value]) => [name, this.placed(value)] as const)
    const secrets = (this.container.envFrom ?? []).flatMap(({ secretRef: { name } }) => {
      const keys = this.pods.secrets.get(name)
      expect(keys !== undefined, `there is no Secret ${name}`)
      return Object.entries(keys)
    })
    return { ...Object.fromEntries([...secrets, ...own]), ...this.pods.network }
  }

  /** Replaces the container's paths and ports in the text with the local ones. */
  private placed(text: string): string {
    let result = this.pods.rewired(text, this)
    for (const { name, mountPath } of this.container.volumeMounts)
      result = result.replaceAll(`${mountPath}/`, `${this.folder(name)}/`)
    return result
  }
}

/** As in Kubernetes, a variable that has not been defined before stays as it is written, and `$$` is `$`. */
function expanded(text: string, variables: Environment): string {
  return text.replaceAll(/\$\$|\$\((\w+)\)/g, (written, name?: string) =>
    name === undefined ? '$' : (variables[name] ?? written),
  )
}
