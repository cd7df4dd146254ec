/**
 * TLS and plain text on one port: which connections are accepted, protocol negotiation, and the connection details on
 * both ends.
 */
import { once } from 'node:events'
import { request } from 'node:http'
import { connect as connectPlain, createServer } from 'node:net'
import type { Socket } from 'node:net'
import { connect, createServer as createTlsServer } from 'node:tls'
import type { ConnectionOptions, TLSSocket } from 'node:tls'
import { afterEach, describe, expect, test } from 'vitest'
import { systemScheduler } from '../../base/index.ts'
import { parseAddress, securityOf, wsTransport } from '../../net/node.ts'
import type { Link, Listener, PlainText, Transport } from '../../net/index.ts'
import { TlsDialer, isBrowserHello } from '../../net/sockets/tls.ts'
import type { SecureConnection } from '../../net/sockets/tls.ts'
import type { WsTransportOptions } from '../../net/sockets/ws.ts'
import { codeOf, Recorder } from '../compliance/transport.ts'
import { dialing, listening, secured, testCredentials } from './tls-fixtures.ts'

const timeoutMs = 10_000
const ends: (() => unknown)[] = []
afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end()
})

/** Opens a port that answers each request with its protocol, and each link with its connection details. */
async function open(plain: PlainText, more: Partial<WsTransportOptions> = {}, ticketKeys?: Uint8Array): Promise<Port> {
  const links: Link[] = []
  const transport = secured(await listening(plain, ticketKeys), {
    http: (_request, response) => response.end('first'),
    http2: (socket) => void socket.end('second'),
    ...more,
  })
  const listener = await transport.listen('127.0.0.1:0', (link) => {
    link.start(new Recorder().handlers)
    links.push(link)
  })
  ends.push(() => listener.close())
  return { listener, links }
}

interface Port {
  readonly listener: Listener
  readonly links: Link[]
}

/** A link that reads, so that it sees its end. */
async function link(transport: Transport, address: string): Promise<Link> {
  const dialed = await transport.dial(address, { timeoutMs })
  dialed.start(new Recorder().handlers)
  return dialed
}

/** Connects as a generic TLS client. */
async function shake(address: string, more: ConnectionOptions = {}): Promise<TLSSocket> {
  const socket = connect({ ...parseAddress(address), rejectUnauthorized: false, ...more })
  ends.push(() => socket.destroy())
  await once(socket, 'secureConnect')
  return socket
}

async function answerTo(socket: Socket, text: string): Promise<string> {
  socket.write(text)
  const [bytes] = (await once(socket, 'data')) as [Buffer]
  return String(bytes)
}

const http1 = 'GET / HTTP/1.1\r\nHost: x\r\n\r\n'
const http2 = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'

/** Starts a TCP proxy that hands the client's bytes to `pass`. */
async function between(address: string, pass: (bytes: Buffer, to: Socket) => void): Promise<string> {
  const server = createServer({ noDelay: true }, (near) => {
    const far = connectPlain({ ...parseAddress(address), noDelay: true })
    near.on('data', (bytes) => pass(bytes, far))
    far.pipe(near)
    for (const [one, other] of [
      [near, far],
      [far, near],
    ] as const) {
      one.on('error', () => other.destroy())
      one.on('close', () => other.destroy())
    }
  }).listen(0, '127.0.0.1')
  ends.push(() => server.close())
  await once(server, 'listening')
  return addressOf(server.address())
}

function addressOf(bound: unknown): string {
  return `127.0.0.1:${(bound as { port: number }).port}`
}

describe('a port that also takes plain text', () => {
  test('tells TLS by the first byte, and serves both', async () => {
    const { listener, links } = await open('also')
    const { host, port } = parseAddress(listener.address)
    expect(await answerTo(connectPlain(port, host), http1)).toContain('first')
    expect(await answerTo(await shake(listener.address), http1)).toContain('first')
    const plain = await link(wsTransport({ scheduler: systemScheduler }), listener.address)
    const encrypted = await link(secured(dialing('never')), listener.address)
    expect([plain.security, encrypted.security?.binding.length]).toEqual([undefined, 32])
    expect(links.map(({ security }) => security !== undefined)).toEqual([false, true])
  })

  test('tells the hello of a browser, which is asked for no certificate, by its first cipher', async () => {
    const { listener } = await open('also')
    const sent: Buffer[] = []
    await shake(await between(listener.address, (bytes, to) => void (sent.push(Buffer.from(bytes)), to.write(bytes))))
    const hello = Buffer.concat(sent)
    expect([isBrowserHello(hello), isBrowserHello(hello.subarray(0, 20))]).toEqual([false, false])
    // Node's first cipher is TLS_AES_256_GCM_SHA384, followed by another one of TLS 1.3.
    hello.set([0x7a, 0x7a], hello.indexOf(Uint8Array.of(0x13, 0x02, 0x13)))
    expect(isBrowserHello(hello)).toBe(true)
  })

  test('understands a hello as large as with keys against quantum computers, byte by byte', async () => {
    const { listener } = await open('also')
    const sizes: number[] = []
    const slowly = await between(listener.address, (bytes, to) => {
      sizes.push(bytes.length)
      // Write byte by byte, so that the socket sends each separately.
      for (const byte of bytes) to.write(Uint8Array.of(byte))
    })
    const names = Array.from({ length: 8 }, (_, at) => `${at}`.repeat(250))
    const socket = await shake(slowly, { ALPNProtocols: [...names, 'http/1.1'] })
    expect(sizes[0]).toBeGreaterThan(1_800)
    expect(await answerTo(socket, http1)).toContain('first')
  })
})

describe('a port that takes no plain text', () => {
  test('answers a plain request with 426, and ends plain HTTP/2', async () => {
    const { listener } = await open('never')
    const asked = request(`http://${listener.address}/`).end()
    const [{ statusCode }] = (await once(asked, 'response')) as [{ statusCode: number }]
    expect(statusCode).toBe(426)
    const { host, port } = parseAddress(listener.address)
    const socket = connectPlain(port, host)
    socket.on('error', () => {})
    socket.write(http2)
    await once(socket, 'close')
    expect(socket.bytesRead).toBe(0)
  })

  test('is EncryptionRequired for whoever dials in plain text', async () => {
    const { listener } = await open('never')
    const plain = wsTransport({ scheduler: systemScheduler })
    expect(await codeOf(plain.dial(listener.address, { timeoutMs }))).toBe('EncryptionRequired')
  })
})

describe('whoever may also send plain text', () => {
  test('does so only if the other end answers in plain text', async () => {
    const listener = await wsTransport({ scheduler: systemScheduler }).listen('127.0.0.1:0', (link) =>
      link.start(new Recorder().handlers),
    )
    ends.push(() => listener.close())
    const { security } = await link(secured(dialing('also')), listener.address)
    expect(security).toBeUndefined()
    expect(await codeOf(secured(dialing('never')).dial(listener.address, { timeoutMs }))).toBe('Unavailable')
  })

  test('sends none to an end that hangs up, or wants another version of TLS', async () => {
    const heard: string[] = []
    const rude = createServer((socket) => {
      socket.once('data', (bytes) => {
        heard.push(String(bytes[0]))
        socket.destroy()
      })
    }).listen(0, '127.0.0.1')
    const { member } = await testCredentials()
    const old = createTlsServer({ key: member.key, cert: member.certificates, maxVersion: 'TLSv1.2' })
    old.listen(0, '127.0.0.1')
    ends.push(
      () => rude.close(),
      () => old.close(),
    )
    await Promise.all([once(rude, 'listening'), once(old, 'listening')])
    for (const server of [rude, old]) {
      const address = addressOf(server.address())
      expect(await codeOf(secured(dialing('also')).dial(address, { timeoutMs }))).toBe('Unavailable')
    }
    expect(heard).toEqual(['22'])
  })
})

describe('the protocol inside TLS', () => {
  const offers: readonly (readonly [who: string, offer: string[] | undefined, agreed: string | false])[] = [
    ["Go's gRPC", ['h2'], 'h2'],
    ["Java's gRPC", ['grpc-exp', 'h2'], 'h2'],
    ['curl', ['h2', 'http/1.1'], 'http/1.1'],
    ['a browser', ['h2', 'http/1.1', 'http/1.0'], 'http/1.1'],
    ['a member', ['nitrostate-member', 'http/1.1'], 'http/1.1'],
    ['a program that offers nothing', undefined, false],
  ]
  test.each(offers)('is right for the offer of %s', async (_who, ALPNProtocols, agreed) => {
    const { listener } = await open('never')
    const socket = await shake(listener.address, ALPNProtocols === undefined ? {} : { ALPNProtocols })
    expect(socket.alpnProtocol).toBe(agreed)
    expect(await answerTo(socket, agreed === 'h2' ? http2 : http1)).toContain(agreed === 'h2' ? 'second' : 'first')
  })

  test('is refused to whoever offers only names that nobody knows', async () => {
    const { listener } = await open('never')
    await expect(shake(listener.address, { ALPNProtocols: ['spdy/3', 'h3'] })).rejects.toThrow(
      /no.application.protocol/i,
    )
  })
})

describe('a session', () => {
  const ticketKeys = new Uint8Array(48).fill(7)

  test('goes on at every listener with the same ticket keys, and keeps the certificates of both ends', async () => {
    const { user } = await testCredentials()
    const known: (Uint8Array | undefined)[] = []
    const http: WsTransportOptions['http'] = ({ socket }, response) => {
      known.push(securityOf(socket)?.certificates[0])
      response.end()
    }
    const dialer = TlsDialer.of(dialing('never', user))
    const resumed: boolean[] = []
    const members: (Uint8Array | undefined)[] = []
    for (const keys of [ticketKeys, ticketKeys, new Uint8Array(48).fill(8)]) {
      const { listener } = await open('never', { http }, keys)
      const dialed = await dialer.dial(listener.address, { timeoutMs }, systemScheduler)
      if (dialed === undefined) throw new Error('the port speaks no TLS')
      const { socket, security } = dialed
      ends.push(() => socket.destroy())
      await answerTo(socket, http1)
      resumed.push(socket.isSessionReused())
      members.push(security.certificates[0])
    }
    expect(resumed).toEqual([false, true, false])
    expect(known[0]?.length).toBeGreaterThan(100)
    expect(known).toEqual([known[0], known[0], known[0]])
    expect(members[0]?.length).toBeGreaterThan(100)
    expect(members).toEqual([members[0], members[0], members[0]])
  })
})

test('a session that began where no certificate is asked for shows none where one is', async () => {
  const encryption = await listening('never', new Uint8Array(48).fill(7))
  const dialer = TlsDialer.of(dialing('never', (await testCredentials()).user))
  const seen: unknown[] = []
  for (const isPublic of [true, false]) {
    const { listener } = await open('never', {
      encryption: { ...encryption, isPublic },
      http: ({ socket }, response) => response.end(`shown ${securityOf(socket)?.certificates.length}`),
    })
    const { socket } = (await dialer.dial(listener.address, { timeoutMs }, systemScheduler)) as SecureConnection
    ends.push(() => socket.destroy())
    seen.push((await answerTo(socket, http1)).slice(-7), socket.isSessionReused())
  }
  expect(seen).toEqual(['shown 0', false, 'shown 0', true])
})

describe('the binding', () => {
  test('is equal at both ends and new for each connection, also when a session goes on', async () => {
    const { listener, links } = await open('never')
    const client = secured(dialing('never'))
    const near = [1, 2, 3].map(() => link(client, listener.address))
    const bindings = (await Promise.all(near)).map(({ security }) => hexOf(security?.binding))
    bindings.push(hexOf((await link(client, listener.address)).security?.binding))
    expect(links.map(({ security }) => hexOf(security?.binding)).toSorted()).toEqual(bindings.toSorted())
    expect(new Set(bindings).size).toBe(4)
  })

  test('differs on both sides of a relay that has a valid certificate', async () => {
    const { listener, links } = await open('never')
    const { member } = await testCredentials()
    const relay = createTlsServer({ key: member.key, cert: member.certificates }, (near) => {
      const far = connect({ ...parseAddress(listener.address), rejectUnauthorized: false })
      near.pipe(far).pipe(near)
      for (const one of [near, far]) one.on('error', () => {})
      ends.push(
        () => near.destroy(),
        () => far.destroy(),
      )
    }).listen(0, '127.0.0.1')
    ends.push(() => relay.close())
    await once(relay, 'listening')
    const { security } = await link(secured(dialing('never')), addressOf(relay.address()))
    expect(links).toHaveLength(1)
    expect(hexOf(links[0]?.security?.binding)).toHaveLength(64)
    expect(hexOf(security?.binding)).not.toBe(hexOf(links[0]?.security?.binding))
  })
})

test('a handshake that stops halfway is ended when its time is over', async () => {
  const { listener } = await open('also', { headersTimeoutMs: 100 })
  const { host, port } = parseAddress(listener.address)
  const hello = await helloOf({})
  for (const at of [1, 5, 100, hello.length]) {
    const socket = connectPlain(port, host)
    socket.on('error', () => {})
    socket.resume()
    socket.write(hello.subarray(0, at))
    await once(socket, 'close')
    // A whole hello was answered.
    expect(socket.bytesRead > 0).toBe(at === hello.length)
  }
})

/** Captures a TLS ClientHello. */
async function helloOf(options: ConnectionOptions): Promise<Buffer> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = connect({ ...parseAddress(addressOf(server.address())), ...options })
  socket.on('error', () => {})
  const [taken] = (await once(server, 'connection')) as [Socket]
  const [bytes] = (await once(taken, 'data')) as [Buffer]
  socket.destroy()
  server.close()
  return bytes
}

function hexOf(bytes: Uint8Array | undefined): string {
  return Buffer.from(bytes ?? []).toString('hex')
}

test('a port that cannot set up TLS closes such connections, warns once, and tries again', async () => {
  const warnings = []
  let failures = 2
  const prepare = () => (failures-- > 0 ? Promise.reject(new Error('a file is missing')) : Promise.resolve())
  const transport = secured(
    { ...(await listening('never')), prepare },
    { logger: { warn: (fields) => warnings.push(fields) } },
  )
  const listener = await transport.listen('127.0.0.1:0', () => {})
  ends.push(() => listener.close())

  await expect(shake(listener.address)).rejects.toMatchObject({ code: 'ECONNRESET' })
  await expect(shake(listener.address)).rejects.toMatchObject({ code: 'ECONNRESET' })

  expect(warnings).toEqual([{ reason: 'a file is missing' }])
  expect((await shake(listener.address)).encrypted).toBe(true)
})
