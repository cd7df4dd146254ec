/** A Fastify service whose identical replicas share a job, a lock and a cache, without an outside server. */
import Fastify from 'fastify'
import { handleShutdown, openNode, put } from 'nitrostate'
import { monitoringHandler, prometheusMetrics } from 'nitrostate/monitoring'

const { DISCOVER, JOIN_SECRET, BOOTSTRAP_EXPECT, FOUND_UNTIL, PEER_LISTEN, ZONE } = process.env
const { DATA_DIR = 'data', HOST = '127.0.0.1', PORT = '3000' } = process.env
// Without `discover`, each replica would be a cluster of its own.
if (!DISCOVER) throw new Error('set DISCOVER and JOIN_SECRET')

const app = Fastify({ logger: true })
const node = await openNode({
  discover: DISCOVER,
  joinSecret: JOIN_SECRET?.split(','),
  bootstrapExpect: BOOTSTRAP_EXPECT ? Number(BOOTSTRAP_EXPECT) : undefined,
  foundUntil: FOUND_UNTIL,
  listen: PEER_LISTEN,
  zone: ZONE,
  dataDir: DATA_DIR,
  logger: app.log,
  metrics: prometheusMetrics(),
})
const { store, sync } = node

// At a signal, requests finish first, and the node then hands over its job and its vote. A failed node ends the process.
handleShutdown(node, { server: app.server, logger: app.log })
await node.ready()
const { name } = node.status()

// The job: the replicas elect one of them to run it.
const job = sync.once({ name: 'report', everyMs: 1_000, label: name }, async (run) => {
  await store.txn().if(run.guard()).then(put('report', name)).commit()
})

// The lock: its guard rejects the write if this replica has lost the lock meanwhile.
app.post('/tickets', () =>
  sync.withLock('tickets', async (lock) => {
    const ticket = Number((await store.get('tickets'))?.text() ?? 0) + 1
    const write = put('tickets', String(ticket))
    const { succeeded } = await store.txn().if(lock.guard()).then(write).commit()
    if (!succeeded) throw new Error('the lock was lost; try again')
    return { ticket }
  }),
)

// The cache: every replica answers from its memory.
const prices = store.collection<string>('prices/')
const cache = await prices.mirror()
app.get('/prices', () => Object.fromEntries(cache))
app.put<{ Params: { item: string; price: string } }>('/prices/:item/:price', ({ params }) =>
  prices.put(params.item, params.price),
)

app.get('/', async () => ({ name, runsJob: job.isRunner, reportBy: (await store.get('report'))?.text() }))
// This answers /readyz, /livez and /metrics.
app.addHook('onRequest', monitoringHandler(node))

await app.listen({ host: HOST, port: Number(PORT) })
