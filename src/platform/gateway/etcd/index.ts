/** The exports of the etcd gateway, which serves the etcd v3 API from a node. */
export type { EtcdNode, EtcdNodeFor } from './node/backend.ts'
export { etcdGateway } from './gateway.ts'
export type { EtcdGateway, EtcdGatewayOptions } from './gateway.ts'
export { etcdVersion } from './services/maintenance.ts'
export { noSpaceMembers } from './services/alarms.ts'
export type { MethodCounts } from './rpc/call-counts.ts'
