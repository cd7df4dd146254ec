import { describe, expect, test } from 'vitest'
import { kubernetesDiscovery } from '../../../src/platform/service/discovery/kubernetes/kubernetes.ts'
import { instancesIn } from '../../../src/platform/service/discovery/kubernetes/slices.ts'
import { ScriptedHttp } from './scripted-http.ts'

const account = '/var/run/secrets/kubernetes.io/serviceaccount'
const pod = (uid, address, conditions = {}) => ({ addresses: [address], targetRef: { uid }, conditions })
const slice = (name, endpoints, others = {}) => ({
  metadata: { name, resourceVersion: `after-${name}` },
  addressType: 'IPv4',
  ports: [{ name: '', port: 80 }],
  endpoints,
  ...others,
})
const page = (items, next?) => ({
  kind: 'EndpointSliceList',
  metadata: { resourceVersion: '1', continue: next },
  items,
})

function inPod() {
  const http = new ScriptedHttp()
  Object.assign(http.environment, { KUBERNETES_SERVICE_HOST: 'fd00::1', KUBERNETES_SERVICE_PORT: '6443' })
  for (const name of ['ca.crt', 'token', 'namespace']) http.files.set(`${account}/${name}`, `own-${name}`)
  return http
}

const follow = async (http, address = 'kubernetes://') =>
  (await http.open(kubernetesDiscovery, address)).follow('greeter', () => {})

describe('EndpointSlices', () => {
  const addressesIn = (slices, portName?, ignore = () => {}) =>
    instancesIn('greeter', slices, portName, ignore).map(({ address }) => address)

  test('a pod counts once, although it is in several slices and has two address families', () => {
    const ipv6 = slice('c', [pod('1', 'fd00::1'), pod('2', 'fd00::2')], { addressType: 'IPv6' })
    const slices = [slice('a', [pod('1', '10.0.0.1')]), slice('b', [pod('1', '10.0.0.1')]), ipv6, slice('d', null)]
    expect(addressesIn(slices)).toEqual(['10.0.0.1:80', '[fd00::2]:80'])
  })

  test('terminating pods that still serve are used only while no pod is ready', () => {
    const others = [pod('1', 'starting', { ready: false }), pod('2', 'ending', { ready: false, serving: true })]
    expect(addressesIn([slice('a', others)])).toEqual(['ending:80'])
    expect(addressesIn([slice('a', [...others, pod('3', 'ready', { ready: true })])])).toEqual(['ready:80'])
  })

  test('a port is chosen by its name, and never guessed among several', () => {
    const withPorts = (...names) => [
      slice('a', [pod('1', 'a')], { ports: names.map((name, at) => ({ name, port: at + 1 })) }),
    ]
    const reasons = []
    expect(addressesIn(withPorts('metrics', 'nitrostate'))).toEqual(['a:2'])
    expect(addressesIn(withPorts('rpc', 'nitrostate'), 'rpc')).toEqual(['a:1'])
    expect(addressesIn(withPorts('metrics'), 'rpc')).toEqual([])
    expect(addressesIn(withPorts('metrics', 'rpc'), undefined, (...told) => reasons.push(told[2]))).toEqual([])
    expect(reasons).toEqual(['its Service has no TCP port named nitrostate'])
  })
})

describe('services in Kubernetes', () => {
  test('all pages are read, and an event replaces only its own slice', async () => {
    const http = inPod()
    const watch = await follow(http)
    ;(await http.next()).reply(page([slice('a', [pod('1', 'a')])], 'second'))
    ;(await http.next()).reply(page([], 'third'))
    const last = await http.next()
    expect([last.query.continue, watch.now]).toEqual(['third', undefined])
    last.reply(page([slice('b', [pod('2', 'b')]), slice('c', [pod('3', 'c')])]))
    const stream = await http.next()
    stream.line({ type: 'MODIFIED', object: slice('b', [pod('4', 'd')]) })
    stream.line({ type: 'DELETED', object: slice('c', [pod('3', 'c')]) })
    expect(await http.addressesOf(watch)).toEqual(['a:80', 'd:80'])
  })

  test('a watch resumes at its bookmark with the newest token, and lists again when that is too old', async () => {
    const http = inPod()
    const watch = await follow(http)
    const list = await http.next()
    expect(list.request).toMatchObject({
      host: '[fd00::1]:6443',
      path: expect.stringContaining('/namespaces/own-namespace/'),
      tls: { ca: 'own-ca.crt' },
      headers: { authorization: 'Bearer own-token' },
    })
    list.reply(page([slice('a', [pod('1', 'a')])]))
    ;(await http.next()).reply({ type: 'BOOKMARK', object: { metadata: { resourceVersion: '9' } } })
    http.files.set(`${account}/token`, 'renewed')
    const resumed = await http.next()
    expect([resumed.query.resourceVersion, resumed.request.headers.authorization]).toEqual(['9', 'Bearer renewed'])
    resumed.line({ type: 'ERROR', object: { code: 410 } })
    ;(await http.next()).reply(page([]))
    expect([await http.addressesOf(watch), http.warnings]).toEqual([[], []])
  })

  test('a watch that the server does not end in time is given up', async () => {
    const http = inPod()
    const watch = await follow(http)
    ;(await http.next()).reply(page([]))
    await http.time.pass(34_000)
    expect(watch.now.state).toBe('live')
    await http.time.pass(1_001)
    expect(watch.now.state).toBe('stale')
  })

  test.each(['kubernetes://other?tls=false', 'kubernetes://other?ca=other-ca'])(
    "the pod's token is not sent to %s",
    async (address) => {
      const http = inPod()
      http.files.set('other-ca', 'other')
      await follow(http, address)
      expect((await http.next()).request.headers).toEqual({})
    },
  )

  test.each([
    ['kubernetes://?namespace=../x', 'namespace must have'],
    ['kubernetes://?service-account=elsewhere', 'automountServiceAccountToken'],
    ['kubernetes:///shop', '?namespace='],
  ])('%s is refused before any request', (address, text) => expect(follow(inPod(), address)).rejects.toThrow(text))
})
