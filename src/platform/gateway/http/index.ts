/** The exports of the HTTP gateway, which makes all services of a cluster reachable at one address. */
export { newDashboardSecret } from './dashboard/secret.ts'
export { type Gateway, type GatewayOptions, startGateway } from './gateway.ts'
export { CallerLimiter } from './limits/limiter.ts'
export type { Rate } from './limits/options.ts'
export type { Certificate, Certificates } from './listening.ts'
