/**
 * Tunnels the HTTP gateway's connections to programs on other hosts through their runners. The protocol is in
 * `src/platform/runner/state/relay-protocol.ts`.
 */
import { Duplex, PassThrough } from 'node:stream'
import { NitroError } from '../../../../../base/index.ts'
import { withDrain } from '../../../../../net/sockets/drain.ts'
import {
  hostsPrefix,
  ownNamespace,
  readHost,
  relayedHeader,
  relayedName,
  runnerService as service,
} from '../../../runner/codec.ts'
import type { InstanceId } from '../../../runner/codec.ts'
import { createApp } from '../../../service/gateway.ts'
import type { App, Instance } from '../../../service/gateway.ts'
import { atMost } from '../../../../waiting/index.ts'
import { CachedDiscovery } from '../catalog/discovery.ts'
import { Mirror } from '../catalog/mirror.ts'
import type { GatewayPorts } from '../catalog/ports.ts'

export class Relays {
  private readonly ports: GatewayPorts
  private readonly app: App
  private readonly first: Promise<void>
  private readonly known = new Map<string, Instance>()
  private readonly stop = new AbortController()

  constructor(ports: GatewayPorts) {
    const { client, clock, scheduler, random, logger } = ports
    // Without a revision, a call to a runner that is gone fails at once, and its request can go to another host.
    const listing = new CachedDiscovery(() => ({ instances: [...this.known.values()], revision: 0 }))
    const user = client.identity === undefined ? undefined : `${ownNamespace}/${service}`
    const hosts: Mirror<string> = new Mirror(ports, {
      prefix: hostsPrefix,
      signal: this.stop.signal,
      read: ({ value }) => readHost(value).address,
      changed: (id) => {
        const address = hosts.of(id).get('')
        if (address === undefined) this.known.delete(id)
        else this.known.set(id, { id, service, address, user, version: '', metadata: {} })
        listing.changed(service)
      },
    })
    this.ports = ports
    this.first = hosts.first
    this.app = createApp({
      cluster: client,
      namespace: ownNamespace,
      discovery: listing,
      logger,
      ports: { clock, scheduler, random },
    })
  }

  /** Resolves with an app that calls runners, once it knows them. Throws `Unavailable`. */
  async runners(timeoutMs: number): Promise<App> {
    if (await atMost(this.ports.scheduler, timeoutMs, this.first)) return this.app
    throw new NitroError('Unavailable', 'the gateway could not read the list of runners')
  }

  /** Resolves when the program has accepted. Nothing was sent to it if this rejects. */
  async connect(place: InstanceId, timeoutMs: number): Promise<Duplex> {
    const inputs = new PassThrough()
    const call = this.app.callMany<Uint8Array>(service, 'relay', inputs, {
      contentType: 'application/octet-stream',
      headers: { [relayedHeader]: relayedName(place) },
      where: ({ id }) => id === place.host,
    })
    const answers = call[Symbol.asyncIterator]()
    const timer = this.ports.scheduler.after(timeoutMs, () => void answers.return?.())
    try {
      if ((await answers.next()).done !== true) return tunnel(inputs, answers)
      throw new NitroError('Unavailable', `the runner of ${place.host} does not answer`)
    } catch (error) {
      inputs.destroy()
      throw error
    } finally {
      timer.cancel()
    }
  }

  close(): Promise<void> {
    this.stop.abort()
    return this.app.close()
  }
}

function tunnel(inputs: PassThrough, answers: AsyncIterator<Uint8Array>): Duplex {
  // `inputs` is destroyed when the call ends. `answers` reports the reason.
  inputs.on('error', () => undefined)
  const duplex: Duplex = new Duplex({
    read: () => {
      answers.next().then(
        (item) => duplex.push(item.done === true ? null : item.value),
        (error: Error) => duplex.destroy(error),
      )
    },
    write: (bytes: Buffer, _encoding, done) => void inputs.write(bytes, () => withDrain(duplex, done)()),
    final: (done) => {
      inputs.end()
      done()
    },
    destroy: (error, done) => {
      void answers.return?.()
      inputs.destroy()
      done(error)
    },
  })
  // Node's agent calls these on the sockets that it keeps.
  const same = (): Duplex => duplex
  Object.assign(duplex, { ref: same, unref: same, setKeepAlive: same, setTimeout: same })
  return duplex.once('end', () => duplex.destroy())
}
