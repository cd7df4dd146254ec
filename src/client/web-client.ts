/** Configures the client for web pages: the browser's WebSocket, and IndexedDB for documents and device keys. */
import { NitroError } from '../../base/index.ts'
import type { BasicLogger, DeviceKey, DeviceKeys } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import { webTransport } from '../../net/index.ts'
import { cronLater } from '../sync/index.ts'
import { connectOn } from './client.ts'
import type { Client } from './client.ts'
import type { ConnectOptions } from './options.ts'
import type { Platform } from './platform.ts'

/** The browser handles TLS and certificates, so no Node module is needed. */
const webPlatform: Platform = {
  transport: ({ scheduler, encryption }) => {
    if (encryption === undefined) return webTransport({ scheduler })
    const message = 'web pages have no identity files and choose no certificates: log in as a user, or as a device'
    throw new NitroError('InvalidArgument', message)
  },
  deviceKeys,
  cronOf: cronLater,
  loadDocuments: () => import('../documents/index.ts'),
  openStorage: async (name) => (await import('../documents/browser/index.ts')).openDatabase(name),
  loadVerification: async () => (await import('./verify/web.ts')).verification,
}

/**
 * Connects a web page to a cluster through any of its nodes, which must list the page's origin (`--allow-origin`).
 * Throws `Unavailable`, which names each endpoint and its error, when no endpoint answered in time; the refusal itself when every
 * endpoint refused for good (`WrongCluster`, `UnsupportedVersion` ...); `AuthFailed`, `NoPasswordUser` or `InvalidAuthToken` when the
 * login is refused; `InvalidArgument`; or `signal.reason`.
 */
export function connect<const List extends readonly Program[] = readonly []>(
  options: ConnectOptions<List, BasicLogger>,
): Promise<Client<List>> {
  return connectOn(webPlatform, options)
}

/** Loads the key once and caches it. A failed load is retried on the next call. */
function deviceKeys(name: string): DeviceKeys {
  let found: Promise<DeviceKey> | undefined
  const look = async (): Promise<DeviceKey> => (await import('../documents/browser/index.ts')).keyOfDevice(name)
  return {
    key() {
      found ??= look().catch((error: unknown) => {
        found = undefined
        throw error
      })
      return found
    },
    loadEnrolment: async () => (await import('../documents/browser/index.ts')).loadEnrolment(name),
    saveEnrolment: async (text) => (await import('../documents/browser/index.ts')).saveEnrolment(name, text),
  }
}
