/** Resolves host names as the operating system does, through a {@link NameResolver}. */
import nodeDns from 'node:dns'
import type { LookupAddress, LookupAllOptions } from 'node:dns'
import type { LookupFunction } from 'node:net'
import { systemClock, systemScheduler } from '../../base/index.ts'
import { NameResolver } from '../link/name-resolver.ts'
import { LookupProcess } from './lookup-process.ts'

/** The options with which Node's sockets look a name up. */
const options: LookupAllOptions = { all: true, hints: process.platform === 'win32' ? 0 : nodeDns.ADDRCONFIG }

/** Its code is not loaded on demand, because loading needs the pool. */
let isolated: LookupProcess | undefined

function lookUp(host: string): Promise<LookupAddress[]> {
  return new Promise((resolve, reject) => {
    nodeDns.lookup(host, options, (error, addresses) => (error === null ? resolve(addresses) : reject(error)))
  })
}

async function lookUpIsolated(host: string, inPool?: Promise<LookupAddress[]>): Promise<LookupAddress[]> {
  isolated ??= new LookupProcess()
  return (await isolated.lookUp(host, options)) ?? inPool ?? lookUp(host)
}

/** All transports share one resolver, because they share the thread pool that it protects. */
export const systemNames = new NameResolver({ scheduler: systemScheduler, clock: systemClock, lookUp, lookUpIsolated })

/** The option `lookup` for every outgoing socket. */
export const lookup: LookupFunction = (host, { all }, done) => {
  systemNames.resolve(host).then(
    (addresses) => {
      const [first] = addresses
      if (all === true || first === undefined) done(null, addresses)
      else done(null, first.address, first.family)
    },
    (error: NodeJS.ErrnoException) => done(error, []),
  )
}

/** Returns all IP addresses of a host. */
export async function resolveHost(host: string): Promise<readonly string[]> {
  return (await systemNames.resolve(host)).map(({ address }) => address)
}
