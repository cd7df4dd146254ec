/** What every client in a web page takes from its browser. */
import { NitroError } from '../../base/index.ts'
import type { DeviceKey, DeviceKeys } from '../../base/index.ts'
import { webTransport } from '../../net/index.ts'
import type { BarePlatform } from './platform.ts'

/** Encryption and its certificates are the browser's, so nothing of Node's is needed. */
export const webPorts: Omit<BarePlatform, 'admin' | 'trust'> = {
  deviceKeys,
  transport: ({ scheduler, encryption }) => {
    if (encryption === undefined) return webTransport({ scheduler })
    const message = 'web pages have no identity files and choose no certificates: log in as a user, or as a device'
    throw new NitroError('InvalidArgument', message)
  },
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
