/** The least of a client in a web page, for the dashboard: no streams, sessions, locks or programs, and no documents kept on the device. */
import { NitroError } from '../../base/index.ts'
import type { DeviceKey, DeviceKeys } from '../../base/index.ts'
import { webTransport } from '../../net/index.ts'
import { lazyDeployments } from '../store/index.ts'
import { connectBareOn } from './client.ts'
import type { BareClient } from './client.ts'
import type { ConnectOptions } from './options.ts'
import type { BarePlatform } from './platform.ts'

export type { BareClient, ConnectOptions }

/** Encryption and its certificates are the browser's, so nothing of Node's is needed. */
export const barePlatform: BarePlatform = {
  deviceKeys,
  deployments: lazyDeployments,
  transport: ({ scheduler, encryption }) => {
    if (encryption === undefined) return webTransport({ scheduler })
    const message = 'web pages have no identity files and choose no certificates: log in as a user, or as a device'
    throw new NitroError('InvalidArgument', message)
  },
}

/** Throws what `connect` throws. */
export function connectBare(options: ConnectOptions): Promise<BareClient> {
  return connectBareOn(barePlatform, options)
}

/** The key is looked for once; after a failure again. */
function deviceKeys(name: string): DeviceKeys {
  let found: Promise<DeviceKey> | undefined
  const look = async (): Promise<DeviceKey> => (await import('../documents/database/index.ts')).keyOfDevice(name)
  return {
    key() {
      found ??= look().catch((error: unknown) => {
        found = undefined
        throw error
      })
      return found
    },
  }
}
