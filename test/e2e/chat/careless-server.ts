/** One server of a chat whose handlers await `fetchSockets` without a catch. It is a replica, a client, or uses Redis. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createAdapter } from '@socket.io/redis-adapter'
import { connect, openNode, ownerOf } from 'nitrostate'
import { socketIoAdapter } from 'nitrostate/stores'
import { createClient } from 'redis'
import { Server } from 'socket.io'
import { ClusterAdapterWithHeartbeat } from 'socket.io-adapter'

const { DISCOVER: discover, JOIN_SECRET: joinSecret, PEER_LISTEN: listen, DATA_DIR: dataDir } = process.env
const { PORT, REDIS_PORT } = process.env

async function onRedis() {
  const open = () => createClient({ socket: { host: '127.0.0.1', port: Number(REDIS_PORT) } }).connect()
  return { adapter: createAdapter(await open(), await open()), host: undefined }
}

async function onNitroState() {
  const node = listen === undefined ? undefined : await openNode({ discover, joinSecret, listen, dataDir })
  const host = node ?? (await connect({ endpoints: discover.split(','), owner: await ownerOf(dataDir) }))
  await node?.ready()
  const onGap = (name: string) => io.of(name).local.emit('reload')
  return { adapter: socketIoAdapter(host, { base: ClusterAdapterWithHeartbeat, onGap }), host }
}

const { adapter, host } = await (REDIS_PORT === undefined ? onNitroState() : onRedis())
const server = createServer()
const io = new Server(server, { adapter })
const online = async () => (await io.in('lobby').fetchSockets()).length

io.on('connection', async (socket) => {
  void socket.join('lobby')
  socket.on('say', async (line: string) => {
    io.to('lobby').emit('said', line)
    socket.emit('online', await online())
  })
  socket.on('disconnect', async () => io.to('lobby').emit('left', await online()))
  socket.emit('online', await online())
})

server.listen(Number(PORT), '127.0.0.1', () => process.stdout.write('serving\n'))

await once(process, 'SIGTERM')
await io.close()
await host?.close()
process.exit(0)
