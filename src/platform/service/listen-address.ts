/** Parses an app's `listen` option (a port, address, port range or Unix socket) and finds the first free address. */
import { NitroError, isNitroError } from '../../../base/index.ts'

const loopback = '127.0.0.1'
const portMax = 0xffff

/** Addresses to try, in order, until one is free. */
export type Candidates = readonly string[]

/** Reads the option `listen`. Throws `InvalidArgument`. */
export function addressesOf(listen: number | string): Candidates {
  if (typeof listen === 'number' || /^\d+$/.test(listen)) return [`${loopback}:${portOf(listen, listen)}`]
  if (listen.startsWith('unix:')) {
    if (listen.length > 'unix:'.length) return [listen]
    throw wrong(listen)
  }
  const [, scheme = '', host = '', first = '', last = first] = /^(tcp:)?(.*):(\d+)(?:-(\d+))?$/.exec(listen) ?? []
  if (first === '') throw wrong(listen)
  // As in other languages, ":8080" is every address of the machine.
  const start = `${scheme}${host === '' ? '0.0.0.0' : host}:`
  const from = portOf(first, listen)
  const to = portOf(last, listen)
  if (from > to) throw wrong(listen)
  return Array.from({ length: to - from + 1 }, (_, at) => `${start}${from + at}`)
}

/** Opens the first address that is free. Throws what `open` throws, and `AddressInUse` if none is. */
export async function firstFree<T>(candidates: Candidates, open: (address: string) => Promise<T>): Promise<T> {
  let last: unknown
  let first: string | undefined
  let count = 0
  for (const address of candidates) {
    first ??= address
    count++
    try {
      return await open(address)
    } catch (error) {
      if (!isNitroError(error, 'AddressInUse')) throw error
      last = error
    }
  }
  if (count === 1) throw last
  throw new NitroError('AddressInUse', `all ${count} ports from ${first} on are in use`, { cause: last })
}

/** Extracts the host names from configured addresses. Callers may use these names for this machine. */
export function hostsIn(...addresses: readonly (number | string | undefined)[]): readonly string[] {
  return addresses.flatMap((one) => /^(?:tcp:)?(?!unix:)([^:]+):[\d-]+$/.exec(String(one))?.[1] ?? [])
}

function portOf(text: number | string, listen: number | string): number {
  const port = Number(text)
  if (Number.isInteger(port) && port >= 0 && port <= portMax) return port
  throw wrong(listen)
}

function wrong(listen: number | string): NitroError {
  const forms = '8080, "127.0.0.1:8080", "localhost:8000-8100", "tcp:127.0.0.1:8080" or "unix:run/app.sock"'
  return new NitroError('InvalidArgument', `listen is ${JSON.stringify(listen)}; it must be like ${forms}`)
}
