/** Kubernetes' API server takes the files of `nitrostate service manifest`, and their containers run as processes. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, nitrostate, until } from '../harness/index.ts'
import type { ControlPlane } from '../kubernetes/control-plane.ts'
import { Machine } from '../trust/machine.ts'
import { needsApiServer, startApiServer } from './api-server.ts'
import type { Part, PartContext } from './part.ts'
import { buildImage, startPod } from './pod-process.ts'

/** Texts that YAML or Kubernetes would change if they were written as they are. */
const texts = { A: 'Y', B: '0X1F', C: 'a$$b $(A)', D: 'x\n- y: "z" #', E: 'a\u0085b\u2028\u007f😀', F: '', G: '1e3' }

const greeter = `import { createApp } from 'nitrostate/service'
await createApp().handle({ variables: ({ names }) => Object.fromEntries(names.map((one) => [one, process.env[one]])) }).run()`
const consumer = `import { createApp } from 'nitrostate/service'
const app = createApp()
app.stream('orders').consume('billing', () => {}, { from: 'earliest' })
await app.run()`
const mailer = `console.log('token', process.env.NITROSTATE_TOKEN)
process.on('SIGTERM', () => process.exit())
setInterval(() => {}, 1000)`

const projects = {
  greeter: {
    'nitrostate.json': { instances: 2, memory: '256M', env: { ...texts, DB: 'config:db.url' } },
    // Its entry file exists only after the build.
    'package.json': { type: 'module', main: 'out.js', scripts: { build: 'cp source.js out.js' } },
    'source.js': greeter,
  },
  biller: { 'main.mjs': consumer },
  finder: { 'nitrostate.json': { kind: 'app', env: { NITROSTATE_APP_DISCOVERY: 'kubernetes://' } } },
  mailer: { 'nitrostate.json': { kind: 'worker', single: true }, 'main.js': mailer },
  agent: { 'nitrostate.json': { kind: 'port', instances: 'each', sticky: true, on: { on: 'yes', 'a.example/b': 1 } } },
}

export const manifests: Part = {
  ...needsApiServer,
  async run(context) {
    const { directory } = context
    const cluster = await Cluster.make({
      directory: join(directory, 'cluster'),
      founders: ['n1'],
      args: ['--tls', 'on'],
    })
    cluster.start('n1', { entry: [] })
    const server = await startApiServer(directory)
    try {
      await check(context, server.plane, ['--data-dir', cluster.at('n1').dataDir])
    } finally {
      await server.close()
      await cluster.close()
    }
  },
}

async function check({ report, directory }: PartContext, plane: ControlPlane, asOwner: string[]) {
  const owner = new Machine(directory, 'owner')
  const kubectl = (...args: string[]) => plane.kubectl('--namespace', 'shop', ...args)
  const apply = (file: string) => kubectl('apply', '--validate=strict', '--warnings-as-errors', '-f', file)
  const inviteOf = (name: string) =>
    until('an invite is made', () => owner.ok(['invite', '--service', `shop/${name}`, '-o', 'value', ...asOwner]))
  const pod = async (name: string) => startPod(plane, join(directory, name), name)
  const built = (name: string) => buildImage(join(directory, name))

  await plane.kubectl('create', 'namespace', 'shop')
  await plane.kubectl('label', 'namespace', 'shop', 'pod-security.kubernetes.io/warn=restricted')
  await kubectl('create', 'secret', 'generic', 'greeter-settings', '--from-literal=DB=sesame')
  await owner.ok(['new', join(directory, 'site'), '--template', 'http', '--javascript'])
  for (const [name, files] of Object.entries({ ...projects, site: {} })) {
    const folder = join(directory, name)
    mkdirSync(folder, { recursive: true })
    for (const [file, content] of Object.entries(files))
      writeFileSync(join(folder, file), typeof content === 'string' ? content : JSON.stringify(content))
    await report.check(`the API server takes the files of ${name}, also as a restricted pod`, async () => {
      await owner.ok(['service', 'manifest', folder, '--namespace', 'shop', '--invite', '-'], await inviteOf(name))
      await apply(join(folder, 'deploy/secret.yaml'))
      return (await apply(join(folder, 'deploy/kubernetes.yaml'))).stdout.match(/^\w+/gm).join(', ')
    })
  }
  await report.check('it refuses them with a misspelt field, or with a pod that may run as root', async () => {
    const text = readFileSync(join(directory, 'site/deploy/kubernetes.yaml'), 'utf8')
    const file = join(directory, 'wrong.yaml')
    writeFileSync(file, text.replace('replicas', 'replicsa'))
    await assert.rejects(apply(file), /unknown field/)
    writeFileSync(file, text.replaceAll('site', 'other').replace('runAsNonRoot: true', 'runAsNonRoot: false'))
    await assert.rejects(apply(file), /PodSecurity/)
  })
  await report.check('the account for kubernetes:// may watch EndpointSlices, and may not read Secrets', async () => {
    const can = (...what: string[]) => kubectl('auth', 'can-i', ...what, '--as=system:serviceaccount:shop:finder')
    for (const verb of ['list', 'watch']) await can(verb, 'endpointslices.discovery.k8s.io')
    await assert.rejects(can('get', 'secrets'), { stdout: 'no\n' })
  })
  await report.check('an app is built, passes its probes, is called, and has its variables unchanged', async () => {
    await built('greeter')
    const { running } = await pod('greeter')
    const caller = new Machine(directory, 'caller')
    await caller.ok(['login', '-'], await inviteOf('caller'))
    const input = JSON.stringify({ names: [...Object.keys(texts), 'DB'] })
    const answer = await running.until('it answers', () =>
      caller.ok(['-o', 'json', 'call', 'greeter', 'variables', '--json', input]),
    )
    assert.deepEqual(JSON.parse(answer), { ...texts, DB: 'sesame' })
    assert.equal((await running.stop()).code, 0)
  })
  await report.check('an app that only consumes a stream passes its probes too', async () => {
    await built('biller')
    assert.equal((await (await pod('biller')).running.stop()).code, 0)
  })
  await report.check('the website of "nitrostate new" passes its probes and answers', async () => {
    await built('site')
    const { running, port } = await pod('site')
    assert.equal(await (await fetch(`http://127.0.0.1:${port}/`)).text(), 'Hello world\n')
    assert.equal((await running.stop()).code, 0)
  })
  await report.check('a second pod of a single service waits until the first has ended', async () => {
    await built('mailer')
    const tokenOf = ({ running }) => running.until('it runs', () => /^token (\d+)$/m.exec(running.log)?.[1])
    const first = await pod('mailer')
    const before = await tokenOf(first)
    const second = await pod('mailer')
    const waiting = async () => JSON.parse((await nitrostate(['locks', '-o', 'json', ...asOwner])).out)[0].waiting
    await second.running.until('it waits for the lock', async () => (await waiting()) === 1)
    assert.doesNotMatch(second.running.log, /^token/m)
    await first.running.stop()
    assert.ok(Number(await tokenOf(second)) > Number(before))
    await second.running.stop()
  })
}
