/** Follows the manual's Kubernetes page, running the rendered pods as local processes. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { parse } from 'yaml'
import { expect, until } from '../harness/index.ts'
import type { Checks } from './background.ts'
import { uid } from './image.ts'
import type { Image } from './image.ts'
import { render } from './manifests.ts'
import type { Resource, Workload } from './manifests.ts'
import { Pods, asOwner } from './pods.ts'
import type { Pod } from './pods.ts'
import { deployFile, hasProgram, runToExit, output, overTls } from './processes.ts'
import { startS3 } from './s3.ts'

const inviteSecret = 'nitrostate-gateway-invite'

export async function kubernetes(report: Checks, image: Image): Promise<void> {
  report.section('Kubernetes: the rendered pods as processes')
  const programs = (process.env['KUBECTL'] ?? 'kubectl').split(':')
  const renderings: Resource[][] = []
  for (const kubectl of programs) renderings.push(await render(kubectl, image.directory))
  const [resources = []] = renderings
  const [nodes, gateways] = ['StatefulSet', 'Deployment'].map((kind) => resources.find((one) => one.kind === kind)) as [
    Workload,
    Workload,
  ]
  await report.check('services, budgets and pods fit together', () => {
    expect(
      renderings.every((one) => isDeepStrictEqual(one, resources)),
      'the programs render different things',
    )
    for (const workload of [nodes, gateways]) expectFitting(resources, workload)
    return `rendered by ${programs.length} kubectl`
  })
  const pods = new Pods(image)
  try {
    const members = await Promise.all(Array.from({ length: nodes.spec.replicas }, (_, at) => pods.add(nodes, at)))
    const [first, second, third] = members as [Pod, Pod, Pod]
    if (!(await found(report, pods, members))) return
    await gatewayPods(report, pods, gateways, first)
    await report.check('a pod that is killed is missed, and comes back as the member that it was', async () => {
      await third.delete('SIGKILL')
      const missed = /^nitrostate_network_peers 2$.*^nitrostate_network_peers_connected 1$/ms
      await until('it is missed', async () => missed.test((await overTls(first.port('node'), '/metrics'))[1]))
      await first.exec(`nitrostate put meanwhile yes ${asOwner}`)
      third.start()
      await third.ready()
      expect((await third.exec(`nitrostate get meanwhile ${asOwner}`)) === 'yes', 'it reads something else')
    })
    await report.check('one that has lost its volume rejoins by itself, and votes again', async () => {
      expect((await second.delete()) === 0, 'it has not stopped in order')
      second.wipe('data')
      second.start()
      await second.ready()
      await voters(second, 3)
    })
    await report.check('all pods come back at once', async () => {
      await Promise.all(members.map((pod) => pod.delete('SIGKILL')))
      for (const pod of members) pod.start()
      for (const pod of members) await pod.ready()
      expect((await second.exec(`nitrostate get mode ${asOwner}`)) === 'blue', 'it reads something else')
    })
    await report.check('a fourth pod joins as a learner, and comes back as a member', async () => {
      const fourth = await pods.add(nodes, members.length)
      fourth.start()
      await fourth.ready()
      const list = await first.exec(`nitrostate member list ${asOwner}`)
      expect(/^nitrostate-3-\w{8} .* learner /m.test(list), list)
      await voters(first, 3)
      await fourth.delete()
      fourth.start()
      await fourth.ready()
    })
    if (!hasProgram('rclone')) return report.section('left out: the backup to S3 needs rclone, which conda-forge has')
    await report.check("the manual's lines for S3 ship a continuous backup", () => backUp(pods, nodes, members))
  } finally {
    await pods.close()
  }
}

/** Restarts the pods with the manual's lines for S3, and gets a key back from the archive. */
async function backUp(pods: Pods, nodes: Workload, members: readonly Pod[]): Promise<void> {
  const s3 = await startS3(pods)
  const [, lines] = /```yaml\n(envFrom[^]*?)```/.exec(readFileSync(deployFile('kubernetes/README.md'), 'utf8'))
  const { envFrom, env } = parse(lines.replace('age1v0k...', s3.publicKey))
  const [container] = nodes.spec.template.spec.containers
  Object.assign(container, { envFrom, env: [...container.env, ...env] })
  await Promise.all(members.map((pod) => pod.delete()))
  for (const pod of members) pod.start()
  for (const pod of members) await pod.ready()
  const owner = (line: string) => members[0].exec(`nitrostate ${line} ${asOwner}`)
  await s3.shipped(members[0])
  await owner('put late yes')
  await s3.shipped(members[0])
  const file = await s3.merge(nodes.metadata.namespace)
  await owner('del late')
  await owner(`snapshot revert late --from ${file} --key-file ${s3.keyFile} --work-dir /var/lib/nitrostate/`)
  expect((await owner('get late')) === 'yes', 'it reads something else')
}

export function expectFitting(resources: readonly Resource[], { kind, metadata, spec }: Workload): void {
  const { labels } = spec.template.metadata
  const { containers, securityContext } = spec.template.spec
  const service = resources
    .filter((one) => one.kind === 'Service')
    .filter((one) => one.metadata.name === (spec.serviceName ?? metadata.name))
    .find((one) => isDeepStrictEqual(one.spec.selector, labels))
  const budget = resources
    .filter((one) => one.kind === 'PodDisruptionBudget')
    .find((one) => isDeepStrictEqual(one.spec.selector.matchLabels, labels))
  expect(isDeepStrictEqual(spec.selector.matchLabels, labels), `${metadata.name} does not select its pods`)
  expect(budget?.spec.maxUnavailable === 1, `${metadata.name} has no budget`)
  expect(
    service?.spec.ports.every(({ targetPort }) => containers[0].ports.some(({ name }) => name === targetPort)) === true,
    `no service leads to ${metadata.name}`,
  )
  expect(
    securityContext.runAsUser === uid && containers[0].securityContext.readOnlyRootFilesystem === true,
    `${metadata.name} is not run as the image is meant`,
  )
  if (kind !== 'StatefulSet') return
  const { clusterIP, publishNotReadyAddresses } = service.spec
  const haveNames = spec.serviceName !== undefined && clusterIP === 'None' && publishNotReadyAddresses === true
  expect(haveNames && spec.podManagementPolicy === 'Parallel', 'founders would wait for each other for ever')
}

async function voters(pod: Pod, count: number): Promise<void> {
  await until(`there are ${count} connected voters`, async () => {
    const list = await pod.exec(`nitrostate member list ${asOwner}`)
    return list.match(/^nitrostate-\d-\w{8} .*\.svc:\d+ +voter +\w+ +yes\b/gm)?.length === count
  })
}

async function found(report: Checks, pods: Pods, members: readonly Pod[]): Promise<boolean> {
  const [first, ...others] = members as [Pod, ...Pod[]]
  pods.secrets.set('nitrostate-join', { secret: `${randomBytes(32).toString('hex')}\n` })
  await report.check('a founder whose peers have no names yet is live, and not ready', async () => {
    first.start()
    await first.until('startupProbe', 'livenessProbe')
    expect(!(await first.passes('readinessProbe')), 'it is ready')
  })
  const isFormed = await report.check('with the others it forms a cluster of three voters', async () => {
    for (const pod of others) pod.start()
    for (const pod of members) await pod.ready()
    await voters(first, 3)
    await first.exec(`nitrostate put mode blue ${asOwner}`)
  })
  if (!isFormed) return false
  await report.check('a client without identity reads nothing, in plain text or with TLS', async () => {
    const port = first.port('node')
    const plain = await runToExit(pods.image.launch(['nitrostate', 'get', 'mode', '--endpoints', `127.0.0.1:${port}`]))
    expect(plain.out === '' && plain.err.includes('EncryptionRequired'), plain.out + plain.err)
    const body = JSON.stringify({ key: btoa('mode') })
    const said = await output({
      words: ['curl', '-qsk', '--noproxy', '*', '-d', body, `https://127.0.0.1:${port}/v3/kv/range`],
    })
    expect(said.includes('user name is empty'), said)
  })
  await report.check('one with an invite reads, by the names of the pods', async () => {
    const invite = await first.exec(`nitrostate invite --user ada --role root -o value ${asOwner}`)
    const env = { ...pods.network, NITROSTATE_IDENTITY: join(pods.image.volume('ada'), 'identity.json') }
    await pods.image.ok(`login ${invite}`, env)
    expect((await pods.image.ok('get mode', env)) === 'blue', 'it reads something else')
  })
  return true
}

async function gatewayPods(report: Checks, pods: Pods, workload: Workload, member: Pod): Promise<void> {
  const cwd = pods.image.volume('tls')
  const host = 'api.example'
  const subject = `-subj /CN=${host} -addext subjectAltName=DNS:${host}`
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key'
  await output({ words: `openssl req -x509 ${key} -out tls.crt -days 365 ${subject}`.split(' '), cwd })
  const [ca = '', pem = ''] = ['tls.crt', 'tls.key'].map((name) => readFileSync(join(cwd, name), 'utf8'))
  pods.secrets.set('nitrostate-gateway-tls', { 'tls.crt': ca, 'tls.key': pem })
  const invite = async (): Promise<void> =>
    void pods.secrets.set(inviteSecret, {
      invite: `${await member.exec(`nitrostate invite --service nitro/gateway -o value ${asOwner}`)}\n`,
    })
  const serves = async (pod: Pod): Promise<string> => {
    pod.start()
    await pod.ready()
    const [status, body] = await overTls(pod.port('calls'), '/', { ca, servername: host, headers: { host } })
    expect(status === 200 && body.includes('"services"'), `${status} ${body}`)
    return pod.read('/var/lib/nitrostate/identity.json')
  }
  const [one, two, successor] = (await Promise.all(['a', 'b', 'c'].map((suffix) => pods.add(workload, suffix)))) as [
    Pod,
    Pod,
    Pod,
  ]

  await report.check('two gateways get in by one invite, each with an identity of its own', async () => {
    await invite()
    const identities = await Promise.all([one, two].map(serves))
    expect(new Set(identities).size === 2, 'they have the same identity')
    expect((await fetch(`http://127.0.0.1:${one.port('metrics')}/metrics`)).ok, 'there are no metrics')
    expect((await fetch(`http://127.0.0.1:${one.port('dashboard')}/settings.json`)).ok, 'there is no dashboard')
  })
  await report.check('so does the pod that replaces one of them', async () => {
    expect((await two.delete()) === 0, 'it has not stopped in order')
    await serves(successor)
    await successor.delete()
  })
  await report.check('a container keeps its identity, and takes a new invite when that is revoked', async () => {
    const before = one.read('/var/lib/nitrostate/identity.json')
    await one.process?.stop('SIGKILL')
    expect((await serves(one)) === before, 'it has another identity')
    await one.process?.stop('SIGKILL')
    await member.exec(`nitrostate trust revoke nitro/gateway ${asOwner}`)
    const refused = one.start()
    expect((await refused.ended()).code === 1 && refused.log.includes('InviteInvalid'), refused.log)
    await invite()
    await serves(one)
  })
  await one.delete()
}
