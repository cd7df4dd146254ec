/**
 * The interface for the parts of the client that differ between Node (`node-client.ts`) and browsers (`web-client.ts`).
 */
import type { DeviceKeys, Scheduler } from '../../base/index.ts'
import type { Encryption, Transport } from '../../net/index.ts'
import type { DocumentStorage } from '../documents/index.ts'
import type { HostedPorts, HostedQueues, QueueHost } from '../queues/index.ts'
import type { LoadDocuments } from '../store/index.ts'
import type { SyncPorts } from '../sync/index.ts'
import type { Agreement } from './agree/agree.ts'
import type { DialName } from './dialing.ts'
import type { DeviceCredentials } from './login/device.ts'
import type { ClientSettings, ConnectOptions } from './options.ts'
import type { Verifier } from './verify/verifier.ts'

export type OpenStorage = (name: string) => Promise<DocumentStorage>

/** Implements the option `verify`. */
export interface Verification {
  /** Finds the signer, and begins to connect to the members. Throws `InvalidArgument`, and what enrolling a device throws. */
  open(settings: ClientSettings, platform: Platform): Promise<Verifier>
  /** Redeems the invite of a device by the invite's key, also for a client that does not verify. */
  enrol(settings: ClientSettings, platform: Platform, device: DeviceCredentials): Promise<unknown>
}

/** The runtime's defaults for a client. The client's options may override them. */
export interface Platform {
  transport(options: PlatformTransportOptions): Transport
  /** Opens the local document storage of this name. Undefined if the runtime has none. */
  readonly openStorage?: OpenStorage | undefined
  /** Returns the device key stored under this name. Undefined if the runtime cannot store keys. */
  readonly deviceKeys?: (name: string) => DeviceKeys
  /** Returns how a client with these options dials a name of several machines. Web pages cannot resolve names. */
  readonly nameDialer?: (options: ConnectOptions) => DialName | undefined
  readonly loadDocuments: LoadDocuments
  readonly cronOf: SyncPorts['cronOf']
  /**
   * Implements the option `agree`. Undefined in web pages, where the server that delivered the page must be trusted
   * anyway.
   */
  readonly agree?: (settings: ClientSettings) => Agreement
  /** Undefined in web pages, which would all have to load the code of queues, because `added()` cannot wait for it. */
  readonly queues?: (client: QueueHost, ports: HostedPorts) => HostedQueues
  readonly loadVerification: () => Promise<Verification>
}

export interface PlatformTransportOptions {
  readonly scheduler: Scheduler
  /** A node that is silent for three of these intervals is given up. */
  readonly keepaliveMs: number
  /** If undefined, each address determines whether TLS is used. */
  readonly encryption: Encryption | undefined
}
