/** The addresses that the option `streams` takes. */
import type { AdapterKind } from '../adapters/choice.ts'
import { natsParameters } from '../nats-parameters.ts'
import type { StreamAdapter } from './adapter.ts'

export const streamsKind: AdapterKind<StreamAdapter> = {
  option: 'streams',
  method: 'describe',
  objects: 'a StreamAdapter',
  schemes: { nats: { parameters: natsParameters, load: async () => (await import('../nats/streams.ts')).natsStreams } },
}
