/** Finds free loopback ports for services, and runs the runner's TCP and HTTP probes. */
import { randomInt } from 'node:crypto'
import { connect, createServer } from 'node:net'
import { NitroError } from '../../../../base/index.ts'
import { nodeHttp } from '../../../../net/sockets/node-http.ts'
import { formatAddress, parseAddress } from '../../../../net/index.ts'
import type { Probes } from '../host/ports.ts'

/** Below the ephemeral range, where an outgoing connection could take the port before the program listens. */
const ports = { first: 20_000, end: 32_768 }
const attemptsMax = 200
const probeMs = 2_000
/** A program that listens on `localhost` may have either. */
const loopbacks = ['127.0.0.1', '::1']

export function systemProbes(): Probes {
  /** Ports that are being tried, which no instance has yet. */
  const tried = new Set<number>()
  return {
    async freePort(taken) {
      for (let attempt = 0; attempt < attemptsMax; attempt++) {
        const port = randomInt(ports.first, ports.end)
        if (taken.has(port) || tried.has(port)) continue
        tried.add(port)
        const isGood = await isFree(port)
        tried.delete(port)
        if (isGood) return port
      }
      throw new NitroError('AddressInUse', `found no free port from ${ports.first} to ${ports.end - 1}`)
    },
    async answering(port, health) {
      for (const host of loopbacks) {
        if (await (health === undefined ? accepts(host, port) : isHealthy(host, port, health)))
          return formatAddress(host, port)
      }
      return undefined
    },
    responds: (address) => responds(address).catch(() => false),
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy())
    server.once('error', () => resolve(false))
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => server.close(() => resolve(true)))
  })
}

function accepts(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: probeMs }, () => resolve(true))
    socket.once('close', () => resolve(false))
    for (const event of ['connect', 'timeout', 'error']) socket.on(event, () => socket.destroy())
  })
}

/**
 * The kernel accepts connections for a process that hangs, but only the process closes them. This needs no protocol and
 * no certificate. Rejects if the address is malformed.
 */
function responds(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const [, path] = /^unix:(.*)/.exec(address) ?? []
    const target = path === undefined ? parseAddress(address.replace(/^tcp:/, '')) : { path }
    const socket = connect({ ...target, timeout: probeMs }, () => socket.end())
    for (const event of ['data', 'end']) socket.once(event, () => resolve(true))
    socket.once('close', () => resolve(false))
    for (const event of ['data', 'timeout', 'error']) socket.on(event, () => socket.destroy())
  })
}

function isHealthy(host: string, port: number, health: string): Promise<boolean> {
  return new Promise((resolve) => {
    // Going through UTF-8 replaces lone surrogates, which cannot be percent-encoded.
    const path = Buffer.from(health)
      .toString()
      .replaceAll(/[^!-~]+/g, encodeURIComponent)
    const request = nodeHttp().get(
      { host, port, path, agent: false, signal: AbortSignal.timeout(probeMs) },
      (response) => {
        resolve(Math.floor((response.statusCode ?? 0) / 100) === 2)
        response.destroy()
      },
    )
    request.on('error', () => resolve(false))
    request.once('close', () => resolve(false))
  })
}
