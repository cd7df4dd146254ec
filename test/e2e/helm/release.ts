/** A release of the chart on a real API server. There is no kubelet, so its pods run as local processes. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { asOwner } from '../deploy/pods.ts'
import type { Pod, Pods } from '../deploy/pods.ts'
import { deployFile, output } from '../deploy/processes.ts'
import { freePorts, until } from '../harness/index.ts'
import { ControlPlane } from '../kubernetes/control-plane.ts'
import { startEtcd } from '../kubernetes/programs.ts'

export const namespace = 'state'
export const chart = deployFile('helm')

/** Starts an API server and its controllers, with a namespace that admits only restricted pods. */
export async function startPlane(directory: string) {
  const plane = await ControlPlane.make(directory)
  const url = `http://127.0.0.1:${(await freePorts(1))[0]}`
  await startEtcd(join(directory, 'etcd'), url, {})
  await plane.startApiServer(0, [url])
  plane.start('kube-controller-manager')
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
  await plane.call('/api/v1/namespaces', { metadata: { name: namespace, labels } })
  return plane
}

export class Release {
  readonly plane: ControlPlane
  readonly pods: Pods
  /** Every pod that has existed, by its ordinal. */
  readonly all: Pod[] = []
  running: Pod[] = []

  constructor(plane: ControlPlane, pods: Pods) {
    this.plane = plane
    this.pods = pods
  }

  helm(...args: string[]) {
    const env = { PATH: process.env['PATH'], HOME: this.plane.directory, KUBECONFIG: this.plane.pki('kubeconfig') }
    return output({ words: ['helm', ...args, '--namespace', namespace], env })
  }

  upgrade(values: string) {
    return this.helm('upgrade', 'nitrostate', chart, '--reset-then-reuse-values', '--set', values)
  }

  /** The release's objects of these kinds. */
  async get(kinds: string, selector = 'app.kubernetes.io/instance=nitrostate') {
    return JSON.parse((await this.plane.kubectl('get', kinds, '-n', namespace, '-l', selector, '-o=json')).stdout).items
  }

  owner(line: string) {
    return this.all[0].exec(`nitrostate ${line} ${asOwner}`)
  }

  /** Follows the StatefulSet as Kubernetes does: it scales, and then replaces outdated pods one by one, from the last. */
  async rollOut() {
    const [set, ...secrets] = await this.get('statefulsets,secrets')
    for (const { metadata, data } of secrets) {
      const texts = Object.entries<string>(data).map(([key, value]) => [key, atob(value)])
      this.pods.secrets.set(metadata.name, Object.fromEntries(texts))
    }
    const { replicas, template } = set.spec
    while (this.all.length < replicas) this.all.push(await this.pods.add(set, this.all.length))
    await this.deletePods(replicas)
    const added = this.all.slice(this.running.length, replicas)
    this.running.push(...added)
    await Promise.all(added.map((pod) => start(pod, set)))
    for (const pod of this.running.toReversed()) {
      if (isDeepStrictEqual(pod.workload.spec.template, template)) continue
      assert.equal(await pod.delete(), 0)
      await start(pod, set)
    }
  }

  async deletePods(from = 0) {
    await Promise.all(this.running.splice(from).map((pod) => pod.delete()))
  }

  /** Waits until the first pods vote, the other running ones are learners, and there is no further member. */
  async expectVoters(count: number) {
    const wanted = this.running.map(({ name }, at) => `${name} ${at < count ? 'voter' : 'learner'}`)
    let list = ''
    const isAsWanted = async () => {
      list = await this.owner('member list')
      const rows = [...list.matchAll(/ ([\w-]+)\.\S+ +(voter|learner) /g)].map(([, name, role]) => `${name} ${role}`)
      return isDeepStrictEqual(rows.toSorted(), wanted)
    }
    await until(wanted.join(', '), isAsWanted, { everyMs: 2_000, why: () => list })
  }
}

async function start(pod: Pod, set) {
  pod.workload = set
  const process = pod.start()
  if (set.spec.template.spec.containers[0].readinessProbe === undefined) return
  await pod.ready().catch((error) => {
    // On the volume of a removed member, the server ends once. The kubelet starts it again.
    if (process.exit === undefined || !process.log.includes('Removed')) throw error
    pod.start()
    return pod.ready()
  })
}
