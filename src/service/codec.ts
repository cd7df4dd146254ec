/** What manages services without being an app needs to know: the rights to call, as people write them, and the entries of the registry. */
export { allowCalls, forbidCalls, withoutFinding } from './rights/granting.ts'
export { callPermission, calledBy } from './rights/permission.ts'
export { decodeEntry, servicesPrefix } from './discovery/entry.ts'
