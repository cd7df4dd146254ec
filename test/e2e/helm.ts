/**
 * Installs, upgrades and removes the chart with Helm on a real API server, and runs its pods as processes. It needs
 * Helm, Kubernetes 1.34, etcd 3.5 with etcdctl, Prometheus and rclone, and npm's registry or cache.
 *
 * OPERATOR_CRDS may name the folder example/prometheus-operator-crd of the Prometheus Operator, to validate by its schemas.
 */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { version } from '../../base/index.ts'
import { Image } from './deploy/image.ts'
import { expectFitting } from './deploy/kubernetes.ts'
import { Pods } from './deploy/pods.ts'
import { deployFile } from './deploy/processes.ts'
import { startS3 } from './deploy/s3.ts'
import { main, until } from './harness/index.ts'
import type { Report } from './harness/index.ts'
import { asRoot, etcdctlOf } from './helm/etcdctl.ts'
import { defineOperatorKinds, monitoring } from './helm/monitoring.ts'
import { Release, chart, namespace, startPlane } from './helm/release.ts'
import { refusesRiskyUpgrades } from './helm/rollout.ts'
import { needPrograms } from './kubernetes/programs.ts'

needPrograms(
  'helm',
  'kubeadm',
  'kubectl',
  'kube-apiserver',
  'kube-controller-manager',
  'etcd',
  'etcdctl',
  'prometheus',
  'rclone',
)

type Etcdctl = Awaited<ReturnType<typeof etcdctlOf>>

const defaults = ['nitrostate', chart, '--set=image.repository=images.example/nitrostate']
const expectValue = async (etcdctl: Etcdctl, key: string, value: string) =>
  assert.equal(await etcdctl(`get ${key} --print-value-only ${asRoot}`), value)

async function installing(report: Report, release: Release) {
  report.section('installing')
  await report.check("the chart passes lint, has the package's version, and refuses wrong values", async () => {
    await release.helm('lint', '--strict', ...defaults.slice(1))
    const shown = parse(await release.helm('show', 'chart', chart))
    assert.deepEqual([shown.version, shown.appVersion], [version, version])
    const mistakes = {
      'image.repository=': /where you have pushed/,
      'image.repository=images.example:5000/nitrostate:1': /give that as image.tag/,
      'args={--quota-bytes 2G}': /write --quota-bytes=VALUE/,
      'backup.encryptTo=AGE-SECRET-KEY-1': /give the public one/,
      'backup.fetchCommand=fetch': /needs backup.continuous/,
      'backup.fetchCommand=fetch,backup.continuous=10s,backup.encryptTo=age1': /set backup.keySecretName/,
      'replicas=1': /set voters too/,
      'replicaCount=5': /replicaCount.* not allowed/,
      'monitoring.alerts=alerts.yaml': /with --set-file/,
      'monitoring.dashboard=dashboard.json': /with --set-file/,
    }
    for (const [value, why] of Object.entries(mistakes))
      await assert.rejects(release.helm('template', ...defaults, '--set', value), why)
  })
  return report.check('Kubernetes admits the pods as restricted, and they form a cluster', async () => {
    await release.helm('install', ...defaults)
    const resources = await release.get('statefulsets,services,poddisruptionbudgets')
    expectFitting(resources, resources[0])
    await release.rollOut()
    await release.expectVoters(3)
    await until('there are three pods', async () => (await release.get('pods')).length === 3, { everyMs: 1_000 })
  })
}

async function clients(report: Report, release: Release, etcdctl: Etcdctl) {
  await report.check("etcdctl gets in over TLS by the Service, the members' URLs and a forwarded port", async () => {
    await etcdctl(`put mode blue ${asRoot}`)
    assert.equal((await etcdctl(`endpoint status --cluster ${asRoot}`)).match(/^https:\/\/nitrostate-\d\./gm).length, 3)
    const port = release.all[0].port('node')
    for (const address of ['nitrostate:7401', `nitrostate.${namespace}.svc.cluster.local:7401`, `127.0.0.1:${port}`])
      assert.equal(await etcdctl(`get mode ${asRoot}`, address), 'mode\nblue')
    await assert.rejects(etcdctl('get mode'), /user name is empty/)
  })
  await report.check('a password and an invite give only the rights of their user', async () => {
    const lines = ['role add app', 'role grant-permission app readwrite app/ --prefix', 'user add app:secret']
    for (const line of [...lines, 'user grant-role app app']) await etcdctl(`${line} ${asRoot}`)
    await etcdctl('put app/a 1 --user=app:secret')
    const { image, network } = release.pods
    const HOME = image.volume('ada')
    const invite = await release.owner('invite --user ada --role app -o value')
    await image.ok(`login ${invite} --etcd ${HOME}/certs`, { ...network, HOME })
    assert.equal(await image.ok('get app/a', { ...network, HOME }), '1')
    for (const login of ['--user=app:secret', `--cert=${HOME}/certs/ada.crt --key=${HOME}/certs/ada.key`])
      await assert.rejects(etcdctl(`get mode ${login}`), /permission denied/)
  })
}

async function upgrading(report: Report, release: Release, etcdctl: Etcdctl) {
  report.section('upgrading')
  const secrets = async () => (await release.get('secrets')).map(({ data }) => data)
  const before = await secrets()
  await report.check('an upgrade replaces the pods, and keeps the Secrets and the data', async () => {
    await defineOperatorKinds(release.plane)
    await release.helm(
      'upgrade',
      ...defaults,
      '--set=image.tag=next,monitoring.serviceMonitor=true,args={--remove-after-ms=8000}',
      `--set-file=monitoring.alerts=${deployFile('prometheus/alerts.yaml')}`,
      `--set-file=monitoring.dashboard=${deployFile('grafana/dashboard.json')}`,
    )
    await release.rollOut()
    assert.deepEqual(await secrets(), before)
    await expectValue(etcdctl, 'mode', 'blue')
  })
  await report.check('an upgrade that would cost the majority warns, or is refused on request', () =>
    refusesRiskyUpgrades(release),
  )
  await report.check('files that were rendered without the cluster cannot replace the Secrets', async () => {
    const file = join(release.plane.directory, 'rendered.yaml')
    writeFileSync(file, await release.helm('template', ...defaults, '--show-only=templates/secrets.yaml'))
    await assert.rejects(release.plane.kubectl('apply', '-f', file), /field is immutable/)
    assert.deepEqual(await secrets(), before)
  })
}

async function scaling(report: Report, release: Release, etcdctl: Etcdctl) {
  report.section('scaling')
  const scale = async (values: string, voters: number) => {
    await release.upgrade(values)
    await release.rollOut()
    await release.expectVoters(voters)
    await etcdctl(`put scaled ${values} ${asRoot}`)
    await expectValue(etcdctl, 'mode', 'blue')
  }
  await report.check('replicas alone goes to five and back to three, and restarts no pod', async () => {
    const pids = () => release.running.map((pod) => pod.process.pid)
    const before = pids()
    await scale('replicas=5', 3)
    assert.equal(pids().length, 5)
    await scale('replicas=3', 3)
    assert.deepEqual(pids(), before)
  })
  await report.check('one pod is refused while three vote, and works after voters is lowered', async () => {
    for (const values of ['replicas=1', 'replicas=1,voters=1'])
      await assert.rejects(release.upgrade(values), /3 pods vote: lower only voters/)
    await scale('voters=1', 1)
    await scale('replicas=1', 1)
  })
  await report.check('it grows to three voters in one step, on the volumes of removed members', () =>
    scale('replicas=3,voters=3', 3),
  )
}

async function restoring(release: Release, etcdctl: Etcdctl) {
  const s3 = await startS3(release.pods)
  const manual = readFileSync(join(chart, 'README.md'), 'utf8')
  const [, values] = /```yaml\n(backup[^]*?)```/.exec(manual)
  const file = join(release.plane.directory, 'backup.yaml')
  writeFileSync(file, values.replace('age1v0k...', s3.publicKey))
  release.pods.secrets.set('nitrostate-backup', { 'backup.key': readFileSync(s3.keyFile, 'utf8') })
  const commands = manual.match(/backup\.(?:list|fetch)Command=[^']+/g)
  const more = `--set=backup.continuous=2s,backup.keySecretName=nitrostate-backup,${commands.join(',')}`
  await release.helm('upgrade', ...defaults, '--reset-then-reuse-values', '-f', file, more)
  await release.rollOut()
  await s3.shipped(release.all[0])
  await etcdctl(`put late yes ${asRoot}`)
  await s3.shipped(release.all[0])
  const backup = await s3.merge('production')
  await etcdctl(`put late no ${asRoot}`)

  const setMaintenance = async (isOn: boolean) => {
    await release.upgrade(`maintenance=${isOn}`)
    await release.deletePods()
    await release.rollOut()
  }
  await s3.shipped(release.all[0])
  await setMaintenance(true)
  for (const pod of release.running) await pod.exec('mv /var/lib/nitrostate/data /var/lib/nitrostate/lost')
  await setMaintenance(false)
  await release.expectVoters(3)
  await expectValue(etcdctl, 'late', 'no')

  await setMaintenance(true)
  for (const pod of release.running) await pod.exec('mv /var/lib/nitrostate/data /var/lib/nitrostate/old')
  await release.owner(`snapshot restore ${backup} --key-file ${s3.keyFile}`)
  await setMaintenance(false)
  await release.expectVoters(3)
  await expectValue(etcdctl, 'late', 'yes')
}

async function removing(report: Report, release: Release, etcdctl: Etcdctl) {
  report.section('removing')
  await report.check('only Secrets and volumes stay, and a new installation goes on with them', async () => {
    await release.helm('uninstall', 'nitrostate')
    await release.deletePods()
    const left = await release.get('sts,services,pdb,configmaps,servicemonitors,prometheusrules,secrets,pvc')
    assert.deepEqual([...new Set(left.map(({ kind }) => kind))], ['Secret', 'PersistentVolumeClaim'])
    await release.helm('install', ...defaults)
    await release.rollOut()
    await expectValue(etcdctl, 'mode', 'blue')
  })
  await report.check("with the user's own Secrets, a certificate of their authority gives no access", async () => {
    const { secrets } = release.pods
    for (const kind of ['join', 'tls']) secrets.set(`own-${kind}`, secrets.get(`nitrostate-${kind}`))
    await release.upgrade('joinSecretName=own-join,tlsSecretName=own-tls')
    assert.doesNotMatch(await release.helm('get', 'manifest', 'nitrostate'), /kind: Secret|nitrostate-(?:join|tls)/)
    await release.rollOut()
    assert.equal(await etcdctl('get app/a --user=app:secret'), 'app/a\n1')
    await assert.rejects(etcdctl(`get mode ${asRoot}`), /another authority|user name is empty/)
  })
}

await main('helm', async ({ report, directory }) => {
  const [plane, image] = await Promise.all([startPlane(directory), Image.layOut(directory)])
  const release = new Release(plane, new Pods(image))
  if (!(await installing(report, release))) return
  const etcdctl = await etcdctlOf(release)
  await clients(report, release, etcdctl)
  await upgrading(report, release, etcdctl)
  await monitoring(report, release, async () => {
    for (const kind of ['put', 'get']) await release.owner(`bench ${kind} --total 2000`)
  })
  await scaling(report, release, etcdctl)
  report.section('backups')
  await report.check('a continuous backup that rclone has shipped to S3 is restored automatically, and by hand', () =>
    restoring(release, etcdctl),
  )
  await removing(report, release, etcdctl)
  await release.pods.close()
})
