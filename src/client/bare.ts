/** The least of a client in a web page, for the dashboard: no streams, sessions, locks or programs, and no documents kept on the device. */
import { createAdmin } from './admin.ts'
import { connectBareOn } from './client.ts'
import type { BareClient } from './client.ts'
import type { ConnectOptions } from './options.ts'
import { createTrust } from './trust.ts'
import { webPorts } from './web-ports.ts'

export type { BareClient, ConnectOptions }

/** Throws what `connect` throws. */
export function connectBare(options: ConnectOptions): Promise<BareClient> {
  return connectBareOn({ ...webPorts, admin: createAdmin, trust: createTrust }, options)
}
