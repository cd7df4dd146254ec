/** What differs between the places where clients run: `node-client.ts` and `web-client.ts` each have one. */
import type { DeviceKeys, Scheduler } from '../../base/index.ts'
import type { Encryption, Transport } from '../../net/index.ts'
import type { DocumentStorage } from '../documents/index.ts'
import type { LoadDocuments } from '../store/index.ts'
import type { SyncPorts } from '../sync/index.ts'
import type { Agreement } from './agree/agree.ts'
import type { ClientSettings } from './options.ts'

export type OpenStorage = (name: string) => Promise<DocumentStorage>

/** What a client takes from the place where it runs, unless its options bring something else. */
export interface Platform {
  transport(options: PlatformTransportOptions): Transport
  /** Opens the place of this name where a device keeps documents. Undefined: there is none here. */
  readonly openStorage?: OpenStorage | undefined
  /** The key of the device, beside what else it keeps under this name. Undefined where nothing can be kept. */
  readonly deviceKeys?: (name: string) => DeviceKeys
  readonly loadDocuments: LoadDocuments
  readonly cronOf: SyncPorts['cronOf']
  /** Asks several members at once. Undefined in web pages: whoever has sent a page can make it believe anything. */
  readonly agree?: (settings: ClientSettings) => Agreement
}

export interface PlatformTransportOptions {
  readonly scheduler: Scheduler
  /** A node that is silent for three of these intervals is given up. */
  readonly keepaliveMs: number
  /** Undefined: connections are as their addresses say. */
  readonly encryption: Encryption | undefined
}
