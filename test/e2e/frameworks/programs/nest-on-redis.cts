// What `shared-state.ts` of the manual was before the move.
import { BullModule } from '@nestjs/bullmq'
import { CacheModule } from '@nestjs/cache-manager'
import type { INestApplication } from '@nestjs/common'
import { IoAdapter } from '@nestjs/platform-socket.io'
import { ThrottlerModule } from '@nestjs/throttler'
import session from 'express-session'
import { Keyv } from 'keyv'
import type { ServerOptions } from 'socket.io'
import KeyvRedis from '@keyv/redis'
import { ThrottlerStorageRedisService } from '@nest-lab/throttler-storage-redis'
import { createAdapter } from '@socket.io/redis-adapter'
import { RedisStore } from 'connect-redis'
import { createClient } from 'redis'

const url = process.env.REDIS_URL!

export const modules = [
  BullModule.forRoot({ connection: { url } }),
  CacheModule.registerAsync({
    isGlobal: true,
    useFactory: () => ({ stores: [new Keyv(new KeyvRedis(url))] }),
  }),
  ThrottlerModule.forRootAsync({
    useFactory: () => ({ throttlers: [{ ttl: 60_000, limit: 100 }], storage: new ThrottlerStorageRedisService(url) }),
  }),
]

export function share(app: INestApplication) {
  const [client, subscriber] = [createClient({ url }), createClient({ url })]
  for (const one of [client, subscriber]) void one.connect()
  const store = new RedisStore({ client })
  app.use(session({ store, secret: process.env.SESSION_SECRET!, resave: false, saveUninitialized: false }))
  app.useWebSocketAdapter(
    new (class extends IoAdapter {
      createIOServer(port: number, options?: ServerOptions) {
        return super.createIOServer(port, options).adapter(createAdapter(client, subscriber))
      }
    })(app),
  )
}
