/**
 * The entry point `nitrostate/stores`. It keeps the sessions, caches and rate limits of Express, Fastify, Keyv and NestJS in the
 * store of a node or client, and connects Socket.IO's servers through its channels.
 */
export type { TimeoutOptions } from './timeout-options.ts'
export { type FastifyRateLimitStore, fastifyRateLimitStore } from './fastify-rate-limit.ts'
export { type FlexibleRateLimiterOptions, flexibleRateLimiter } from './flexible-rate-limiter.ts'
export type { PrefixOptions } from './key-space.ts'
export { type KeyvStore, type KeyvStoreOptions, keyvStore } from './keyv.ts'
export type { LimiterOptions } from './limiter-options.ts'
export { type RateLimitHits, type RateLimitStore, rateLimitStore } from './rate-limit.ts'
export { type SessionPromises, type SessionStore, type SessionStoreOptions, sessionStore } from './sessions.ts'
export { type SocketIoAdapterOptions, socketIoAdapter } from './socket-io/adapter.ts'
export { type ThrottlerRecord, type ThrottlerStorage, throttlerStorage } from './throttler.ts'
