/** The gateway: one address at which HTTP reaches all services of a cluster. */
export { type Gateway, type GatewayOptions, startGateway } from './gateway.ts'
export type { Certificate } from './listening.ts'
