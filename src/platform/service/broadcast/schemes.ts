/** The addresses that the option `broadcasts` takes. */
import type { AdapterKind } from '../adapters/choice.ts'
import { natsParameters } from '../nats-parameters.ts'
import type { BroadcastAdapter } from './adapter.ts'

export const broadcastsKind: AdapterKind<BroadcastAdapter> = {
  option: 'broadcasts',
  method: 'publish',
  objects: 'a BroadcastAdapter',
  schemes: {
    nats: { parameters: natsParameters, load: async () => (await import('../nats/broadcasts.ts')).natsBroadcasts },
  },
}
