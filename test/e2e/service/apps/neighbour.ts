/**
 * A test app that discovers its peers by UDP broadcast on this machine. On request it reports which instances it lists,
 * and which answer its calls.
 */
import { createApp, mdns } from 'nitrostate/service'

/** Process ids, in order. */
export interface Neighbours {
  readonly listed: readonly number[]
  readonly answered: readonly number[]
}

/** More calls than instances, so that each instance gets one. */
const calls = 20
/** The default balancer may send all calls to the fastest instance. */
const options = { idempotent: true, balance: 'roundRobin' } as const

const app = createApp({
  name: 'neighbour',
  discovery: mdns({ broadcast: '127.255.255.255', port: Number(process.argv[2]) }),
  metadata: { pid: String(process.pid) },
  plugins: [{ name: 'tell', ready: () => console.log('ready') }],
}).handle({ who: () => process.pid })

async function look(): Promise<Neighbours> {
  const { instances } = await app.instances('neighbour')
  const answered = new Set<number>()
  for (let call = 0; call < calls; call++) {
    answered.add(await app.call<number>('neighbour', 'who', undefined, options))
  }
  return { listed: ordered(instances.map(({ metadata }) => Number(metadata['pid']))), answered: ordered(answered) }
}

const ordered = (pids: Iterable<number>): number[] => [...pids].sort((one, other) => one - other)

process.on('message', () => void look().then((neighbours) => process.send?.(neighbours)))
await app.run()
