/**
 * Moves a control plane of Kubernetes from etcd to three members by the steps of the manual, restarts and kills members
 * under load, and moves it back. It needs etcd 3.5 with etcdctl and etcdutl, promtool, curl and Kubernetes 1.34.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ownerOf } from '../../src/node/index.ts'
import { Ctl } from './etcd/ctl.ts'
import { Cluster, freePorts, main, nitrostate, root, until } from './harness/index.ts'
import { expectNoLeaderAlert } from './kubernetes/alert.ts'
import { ControlPlane } from './kubernetes/control-plane.ts'
import { dump, flags, needPrograms, run, startEtcd } from './kubernetes/programs.ts'
import { restarts } from './kubernetes/restarts.ts'
import { restoreAll } from './kubernetes/restore.ts'

needPrograms(
  'etcd',
  'etcdctl',
  'etcdutl',
  'promtool',
  'curl',
  'kubeadm',
  'kubectl',
  'kube-apiserver',
  'kube-controller-manager',
  'kube-scheduler',
)

const objects = 5_000
const kinds = ['configmaps', 'secrets']
const inDefault = (kind: string) => `/api/v1/namespaces/default/${kind}`

async function createObjects(plane: ControlPlane) {
  let next = 0
  const create = async () => {
    while (next < objects) {
      const metadata = { name: `object-${next++}`, labels: { moved: 'yes' } }
      await plane.call(inDefault(kinds[next % 2]), { metadata, data: { text: randomBytes(600).toString('base64') } })
    }
  }
  await Promise.all(Array.from({ length: 32 }, create))
}

async function readObjects(plane: ControlPlane, which = 0) {
  const lists = await Promise.all(
    kinds.map((kind) => plane.call(`${inDefault(kind)}?labelSelector=moved`, undefined, which)),
  )
  return lists.flatMap(({ items }) => items)
}

/** The controller manager must make the pods, and the scheduler must find that there is no node for them. */
async function deploy(plane: ControlPlane, name: string) {
  await plane.kubectl('create', 'deployment', name, '--image=images.example/app', '--replicas=2')
  const isActedOn = async () => {
    const { items } = await plane.call(`${inDefault('pods')}?labelSelector=app=${name}`)
    return items.length === 2 && items.every(({ status }) => status.conditions?.[0].reason === 'Unschedulable')
  }
  await until(`the pods of ${name} are made and considered`, isActedOn, { timeoutMs: 240_000, everyMs: 500 })
}

async function validateManifests(plane: ControlPlane) {
  await plane.kubectl('create', 'namespace', 'nitrostate')
  const apply = (...source: string[]) =>
    plane.kubectl('apply', '--dry-run=server', '--validate=strict', '--warnings-as-errors', ...source)
  const { stdout } = await apply('-k', join(root, 'docs/deploy/kubernetes'))
  assert.match(stdout, /statefulset/)
  const [, recipe] = /```yaml\n(apiVersion[^]*?)```/.exec(readFileSync(join(root, 'docs/deploy/replicas.md'), 'utf8'))
  const file = join(plane.directory, 'recipe.yaml')
  writeFileSync(file, recipe)
  await apply('-f', file)
  writeFileSync(file, recipe.replace('replicas: 3', 'replicsa: 3'))
  await assert.rejects(apply('-f', file), /unknown field/)
}

await main('kubernetes', async ({ report, directory }) => {
  const plane = await ControlPlane.make(directory)
  const client = {
    cacert: plane.pki('etcd/ca.crt'),
    cert: plane.pki('etcd/healthcheck-client.crt'),
    key: plane.pki('etcd/healthcheck-client.key'),
  }
  const files = flags({
    'cert-file': plane.pki('etcd/server.crt'),
    'key-file': plane.pki('etcd/server.key'),
    'trusted-ca-file': client.cacert,
  })
  const etcdOptions = { serverFlags: [...files, '--client-cert-auth'], clientFlags: flags(client) }
  const secret = join(directory, 'founding-secret')
  writeFileSync(secret, randomBytes(32).toString('hex'))
  const settings = {
    'founding-secret': secret,
    'trusted-ca-user': 'root',
    'lease-keys': 25_000,
    'transaction-keys': 25_000,
    'previous-bytes': '6M',
    'watch-progress-ms': 5000,
    'history-revisions': 0,
    'history-bytes': '2G',
  }
  const entering = async () => ({ owner: await ownerOf(join(directory, 'n1')) })
  const cluster = await Cluster.make({
    directory,
    founders: ['n1', 'n2', 'n3'],
    args: [...files, '--etcd-compatible', ...flags(settings)],
    entering,
  })
  const urls = cluster.endpoints().map((address) => `https://${address}`)
  const curl = async (path: string, ...more: string[]) =>
    (await run('curl', '-sS', '--cacert', client.cacert, urls[0] + path, ...more)).stdout

  report.section('the move from etcd')
  const etcd = await startEtcd(join(directory, 'etcd'), urls[0], etcdOptions)
  let servers = [await plane.startApiServer(0, [urls[0]])]
  const controllers = [plane.start('kube-controller-manager'), plane.start('kube-scheduler')]
  await createObjects(plane)
  await deploy(plane, 'before')
  const listed = await readObjects(plane)
  await plane.call(inDefault('events'), { metadata: { name: 'old' }, involvedObject: { namespace: 'default' } })
  await servers[0].kill()
  const before = await dump(etcd.ctl)
  await etcd.ctl.ok(['snapshot', 'save', join(directory, 'etcd.db')])
  await etcd.kill()
  await restoreAll(cluster, join(directory, 'etcd.db'))

  await report.check('every key has its old revisions and lease', async () => {
    const isLasting = ({ key, lease }) => lease === undefined || atob(key) === '/registry/events/default/old'
    const after = (await dump(new Ctl(urls, flags(client)))).kvs.filter(isLasting)
    assert.deepEqual(after, before.kvs.filter(isLasting))
    assert.ok(after.some(({ lease }) => lease !== undefined))
    return `${after.length} keys`
  })
  await report.check("two API servers use kubeadm's certificates by address, and nobody gets in without", async () => {
    servers = [await plane.startApiServer(0, urls), await plane.startApiServer(1, urls)]
    const read = (...more: string[]) => curl('/v3/kv/range', '-d', '{"key":"YQ=="}', ...more)
    assert.match(await read(), /user name is empty/)
    const other = plane.pki('apiserver-kubelet-client')
    assert.match(await read('--cert', `${other}.crt`, '--key', `${other}.key`), /another authority/)
    assert.deepEqual(await (await cluster.client()).auth.userList(), ['root'])
  })
  await report.check('every object has its old resourceVersion', async () => {
    assert.equal(listed.length, objects)
    for (const which of [0, 1]) assert.deepEqual(await readObjects(plane, which), listed)
  })
  await report.check('the controller manager and the scheduler stayed up, and act on a new Deployment', async () => {
    await deploy(plane, 'after')
    assert.ok(controllers.every((one) => one.isRunning()))
  })
  await report.check('a Secret of the largest legal size is stored', async () => {
    // Annotations may have 256 KiB, and data 1 MiB.
    const metadata = { name: 'large', annotations: { a: 'x'.repeat(2 ** 18 - 1) } }
    const data = { a: randomBytes(2 ** 20).toString('base64') }
    await assert.rejects(plane.call(inDefault('secrets'), { metadata, data: { ...data, b: 'AA==' } }), /422/)
    await plane.call(inDefault('secrets'), { metadata, data })
    assert.deepEqual((await plane.call(inDefault('secrets/large'), undefined, 1)).data, data)
  })
  await report.check('the API server accepts our manifests', () => validateManifests(plane))

  report.section('under a load of creates')
  await restarts(report, cluster, plane)
  await report.check('the event from before the move expires', async () => {
    await until(
      'it is gone',
      async () => (await plane.call(`${inDefault('events')}?fieldSelector=metadata.name=old`)).items.length === 0,
    )
  })

  report.section('the move back')
  await report.check('the control plane goes on with a copy in etcd', async () => {
    const url = `https://127.0.0.1:${(await freePorts(1))[0]}`
    const back = await startEtcd(join(directory, 'back'), url, etcdOptions)
    for (const server of servers) await server.kill()
    const login = flags({
      'data-dir': cluster.at('n1').dataDir,
      'etcd-cacert': client.cacert,
      'etcd-cert': client.cert,
      'etcd-key': client.key,
    })
    const copy = () => nitrostate(['snapshot', 'copy-to-etcd', url, ...login])
    await back.bump(/--bump-revision (\d+)/.exec((await copy()).err)[1])
    const { code, err } = await copy()
    assert.equal(code, 0, err)
    await plane.startApiServer(0, [url])
    const content = ({ metadata, data }) => [metadata.uid, data]
    assert.deepEqual((await readObjects(plane)).map(content), listed.map(content))
    await deploy(plane, 'back')
  })

  report.section('monitoring')
  await report.check('etcd\'s alert for "no leader" fires under promtool', async () => {
    const healthy = await curl('/metrics')
    for (const name of ['n2', 'n3']) await cluster.server(name).kill()
    await until('n1 has no leader', async () => /^nitrostate_server_has_leader 0$/m.test(await curl('/metrics')))
    await expectNoLeaderAlert(directory, healthy, await curl('/metrics'))
  })
  await cluster.close()
})
