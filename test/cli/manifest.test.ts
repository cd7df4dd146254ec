/** The files of `service manifest`, and `service build`. `npm run e2e -- plugs manifests` gives them to Kubernetes. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, describe, expect, test } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { encodeInvite } from '../../base/index.ts'
import { yamlDocuments } from '../../src/cli/manifest/yaml.ts'
import { runInHarness } from './harness.ts'

const directory = mkdtempSync(join(tmpdir(), 'nitrostate-manifest-'))
afterAll(() => rmSync(directory, { recursive: true }))

function project(settings: object, files: Record<string, string> = {}): string {
  const folder = join(mkdtempSync(join(directory, 'project-')), 'Web_Shop')
  mkdirSync(folder)
  for (const [name, text] of Object.entries({ 'nitrostate.json': JSON.stringify(settings), 'index.js': '', ...files }))
    writeFileSync(join(folder, name), text)
  return folder
}

async function manifest(folder: string, ...flags: string[]) {
  const { code, err, connections } = await runInHarness(['service', 'manifest', folder, ...flags])
  expect([code, connections], err).toEqual([0, []])
  const read = (name: string) => readFileSync(join(folder, 'deploy', name), 'utf8')
  const all = parseAllDocuments(read('kubernetes.yaml'), { version: '1.1' }).map((one) => one.toJS())
  const objects = Object.fromEntries(all.map((one) => [one.kind, one]))
  const pod = (objects.Deployment ?? objects.DaemonSet).spec.template.spec
  const [container] = pod.containers
  const env = Object.fromEntries(container.env.map(({ name, value, valueFrom }) => [name, value ?? valueFrom]))
  return { err, read, objects, pod, container, env }
}

const inviteTo = (endpoint: string) =>
  encodeInvite({ endpoints: [endpoint], trust: 'a'.repeat(32), number: 1, secret: new Uint8Array(16) })

describe('service manifest', () => {
  test('an app gets a valid name, a headless Service, probes and its invite', async () => {
    const folder = project({ instances: 3 }, { 'index.js': "import 'nitrostate/service'" })
    const { objects, pod, container, env, err } = await manifest(folder, '--image', 'images.example/shop:1')
    expect(Object.keys(objects)).toEqual(['Deployment', 'Service'])
    expect(objects.Deployment).toMatchObject({ metadata: { name: 'web-shop' }, spec: { replicas: 3 } })
    expect(objects.Service.spec).toMatchObject({ clusterIP: 'None', ports: [{ name: 'nitrostate' }] })
    expect(pod.automountServiceAccountToken).toBe(false)
    const probe = { httpGet: { scheme: 'HTTPS', path: '/health' } }
    expect(container).toMatchObject({ image: 'images.example/shop:1', readinessProbe: probe, livenessProbe: probe })
    expect(env.NITROSTATE_INVITE).toEqual({ secretKeyRef: { name: 'web-shop-invite', key: 'invite' } })
    expect(err).toContain('kubectl create secret generic web-shop-invite')
    expect(err).toContain('invite --service default/web-shop')
  })

  test('a comment says when to raise the grace period', async () => {
    const folder = project({})
    const text = (await manifest(folder)).read('kubernetes.yaml')
    expect(text).toMatch(/# .*drainMs.*\n +terminationGracePeriodSeconds: 20\n/)
  })

  test('a website keeps its paths, memory, labels and variables', async () => {
    const env = { PRICE: '$$5 $(HOME)', ACCEPT: 'Y', NODE_OPTIONS: '--no-warnings', DB: 'config:db.url' }
    const settings = { health: '/ready', liveness: '/live', memory: '400M', on: { ssd: true }, sticky: true, env }
    const written = await manifest(project({ ...settings, domain: 'shop.example' }))
    expect(written.container).toMatchObject({
      readinessProbe: { httpGet: { path: '/ready' } },
      livenessProbe: { httpGet: { path: '/live' } },
      resources: { limits: { memory: '400Mi' } },
    })
    expect(written.env).toMatchObject({
      PORT: '8080',
      HOST: '0.0.0.0',
      PRICE: '$$$$5 $$(HOME)',
      ACCEPT: 'Y',
      NODE_OPTIONS: '--max-old-space-size=300 --no-warnings',
      DB: { secretKeyRef: { name: 'web-shop-settings', key: 'DB' } },
    })
    expect(written.pod.nodeSelector).toEqual({ ssd: 'true' })
    expect(written.objects.Service.spec.sessionAffinity).toBe('ClientIP')
    expect(written.err).toContain('secret generic web-shop-settings --from-literal=DB="${DB:?}"')
    expect(written.err).toMatch(/warning: .*shop\.example.*Ingress/)
  })

  test('a website without paths is probed by its port, and never restarted', async () => {
    const { container } = await manifest(project({}))
    expect([container.readinessProbe.tcpSocket, container.livenessProbe]).toEqual([{ port: 'http' }, undefined])
  })

  test('a worker on each host is a DaemonSet without a Service or probes', async () => {
    const { objects, container } = await manifest(project({ kind: 'worker', instances: 'each' }))
    expect([Object.keys(objects), container.readinessProbe]).toEqual([['DaemonSet'], undefined])
  })

  test("a single service ends before it is replaced, and runs under the runner's lock", async () => {
    const { objects, container } = await manifest(project({ kind: 'worker', single: true }), '--name', 'shop/mail')
    expect(objects.Deployment.spec).toMatchObject({ replicas: 1, strategy: { type: 'Recreate' } })
    expect(container.command.at(-1)).toContain('lock shop/single/mail --')
  })

  test('discovery through Kubernetes brings an account that may read EndpointSlices', async () => {
    const { objects, pod } = await manifest(
      project({ kind: 'app', env: { NITROSTATE_APP_DISCOVERY: 'kubernetes://' } }),
    )
    expect(pod).toMatchObject({ serviceAccountName: 'web-shop', automountServiceAccountToken: true })
    expect(objects.Role.rules).toMatchObject([{ resources: ['endpointslices'], verbs: ['list', 'watch'] }])
  })

  test('the Dockerfile enables pnpm, and mounts the secrets of the installation', async () => {
    const folder = project({ installEnv: { NPM_TOKEN: 'config:npm.token' } }, { 'pnpm-lock.yaml': '' })
    const { read, err } = await manifest(folder)
    expect(read('Dockerfile')).toMatch(/corepack enable.*type=secret,id=NPM_TOKEN,env=NPM_TOKEN/s)
    expect(read('Dockerfile')).toMatch(/^# syntax=docker\/dockerfile:1\n/)
    expect(err).toContain('docker build --secret id=NPM_TOKEN')
  })

  test('a missing --image is warned of, because its default names an image of Docker Hub', async () => {
    expect((await manifest(project({}))).err).toMatch(/warning: .*docker\.io\/library\/web-shop.*--image/)
    expect((await manifest(project({}), '--image', 'web-shop:1')).err).not.toContain('warning')
  })

  test('the Secret is not sent to the builder, in whichever folder it is', async () => {
    const folder = project({})
    expect((await manifest(folder)).read('Dockerfile.dockerignore')).toContain('\ndeploy/secret.yaml\n')
    const { read } = await manifest(folder, '--dir', join(folder, 'deploy/test'))
    expect(read('test/Dockerfile.dockerignore')).toContain('\ndeploy/test/secret.yaml\n')
  })

  test('an invite goes into a private file that git ignores, and nowhere else', async () => {
    const [folder, invite] = [project({}), inviteTo('127.0.0.1:7401')]
    const { read, err } = await manifest(folder, '--invite', `NITROSTATE_INVITE=${invite}`)
    expect(parse(read('secret.yaml'))).toMatchObject({ metadata: { name: 'web-shop-invite' }, stringData: { invite } })
    expect(statSync(join(folder, 'deploy/secret.yaml')).mode & 0o777).toBe(0o600)
    expect(read('.gitignore')).toBe('/secret.yaml\n')
    expect(read('kubernetes.yaml') + read('Dockerfile') + err).not.toContain(invite)
    expect(err).toContain('only loopback addresses')
  })

  test('warns of a .env file, but not of a start script with several commands', async () => {
    const scripts = { start: 'node migrate.js && node index.js' }
    const { err } = await manifest(project({}, { '.env': '', 'package.json': JSON.stringify({ scripts }) }))
    expect(err).toMatch(/leaves out \.env/)
    expect(err).not.toContain('SIGTERM')
  })

  test('an edited file is replaced only with --force', async () => {
    const folder = project({})
    await manifest(folder)
    const { read } = await manifest(folder)
    writeFileSync(join(folder, 'deploy/kubernetes.yaml'), 'mine')
    const { code, err } = await runInHarness(['service', 'manifest', folder])
    expect([code, read('kubernetes.yaml')]).toEqual([2, 'mine'])
    expect(err).toContain('--force')
    expect((await manifest(folder, '--force')).objects).toHaveProperty('Deployment')
  })

  test.each([
    [{ replicas: 3 }, [], 'unknown key "replicas"'],
    [{ env: { 'cluster.name': 'a' } }, [], 'no name of a variable'],
    [{ env: { NITROSTATE_INVITE: 'a' } }, [], 'sets NITROSTATE_INVITE itself'],
    [{ on: { zone: 'a b' } }, [], 'refuses the label "zone=a b"'],
    [{ single: true, instances: 2 }, [], 'one instance'],
    [{}, ['--image', 'a b'], 'the name of an image'],
    [{}, ['--invite', inviteTo('a:1').slice(0, -3)], 'copy all of it'],
  ])('%j with %j is refused, and nothing is written', async (settings, flags, why) => {
    const folder = project(settings)
    const { code, err } = await runInHarness(['service', 'manifest', folder, ...flags])
    expect(err).toContain(why)
    expect([code > 0, existsSync(join(folder, 'deploy'))]).toEqual([true, false])
  })

  test('any text stays that text in YAML 1.1 and 1.2', async () => {
    const special = fc.constantFrom(
      'Y',
      'no',
      'Null',
      '~',
      '',
      '0X1F',
      '1e3',
      'e1',
      '1_0',
      '.inf',
      '<<',
      'a: b',
      '\u0085',
    )
    const text = fc.oneof(special, fc.string(), fc.string({ unit: 'binary' }))
    await fc.assert(
      fc.property(
        fc.array(fc.record({ value: text, words: fc.array(text, { maxLength: 2 }) }), { maxLength: 2 }),
        (list) => {
          const written = yamlDocuments([{ list }])
          expect(written).not.toMatch(/[\x7f-\x9f\u2028\u2029]/)
          for (const version of ['1.1', '1.2'] as const) expect(parse(written, { version })).toEqual({ list })
        },
      ),
    )
  })
})

describe('service build', () => {
  test('makes a copy without secrets, which finds this package and gets its words unchanged', async () => {
    const print = "console.log(process.argv[2], require('nitrostate/package.json').name)"
    const folder = project(
      { command: ['node', 'print.cjs', "it's $HOME"] },
      { 'print.cjs': print, '.env': '', '.gitignore': 'key.pem', 'key.pem': '' },
    )
    const target = join(folder, '..', "the 'image'")
    expect(await runInHarness(['service', 'build', folder, target])).toMatchObject({ code: 0 })
    expect(execFileSync(join(target, 'start'), { encoding: 'utf8' })).toBe("it's $HOME nitrostate\n")
    expect(readdirSync(join(target, 'code'))).toEqual(expect.not.arrayContaining(['.env']))
    expect([existsSync(join(target, 'code/key.pem')), existsSync(join(folder, 'node_modules'))]).toEqual([false, false])
    expect((await runInHarness(['service', 'build', folder, target])).err).toContain('is not empty')
  })

  test.each([
    [{ command: ['no-such-program'] }, 'there is no command no-such-program'],
    [{ installEnv: { NPM_TOKEN: 'config:npm.token' } }, 'set the variable NPM_TOKEN'],
  ])('%j fails, and leaves nothing in the way of the next attempt', async (settings, why) => {
    const target = mkdtempSync(join(directory, 'target-'))
    expect((await runInHarness(['service', 'build', project(settings), target])).err).toContain(why)
    expect(readdirSync(target)).toEqual([])
  })
})
