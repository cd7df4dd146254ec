/** Finds free TCP ports on 127.0.0.1 for end-to-end tests. */
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'

const allocated = new Set<number>()

/**
 * Two concurrent scripts each use half of the range. Otherwise one could take the port of a server that the other has
 * just killed.
 */
const halves: Readonly<Record<string, readonly [number, number]>> = { lower: [10_000, 9_900], upper: [20_000, 10_000] }
const [lowest, span] = halves[process.env['E2E_HALF'] ?? ''] ?? [10_000, 20_000]

/** As many ports of 127.0.0.1 as asked for, each given out once. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) {
    const port = await freePort()
    if (allocated.has(port)) continue
    allocated.add(port)
    ports.push(port)
  }
  return ports
}

/** Like `freePorts`, but the ports are consecutive. */
export async function freePortsInRow(count: number): Promise<number[]> {
  for (;;) {
    const [first = 0] = await freePorts(1)
    const ports = Array.from({ length: count }, (_, at) => first + at)
    const free = await Promise.all(ports.slice(1).map(async (port) => !allocated.has(port) && (await isFree(port))))
    if (!free.every(Boolean)) continue
    for (const port of ports) allocated.add(port)
    return ports
  }
}

/**
 * Finds one free port below the ephemeral range. A port that the system assigns could be taken by an outgoing
 * connection a moment later.
 */
async function freePort(): Promise<number> {
  for (;;) {
    const port = lowest + Math.floor(Math.random() * span)
    if (await isFree(port)) return port
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen({ host: '127.0.0.1', port }, () => {
      const bound = (server.address() as AddressInfo).port
      server.close(() => resolve(bound === port))
    })
  })
}
