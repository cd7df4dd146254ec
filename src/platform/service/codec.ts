/**
 * Exports for code that manages services without running an app: call permissions, registry entries and the fields of
 * input schemas.
 */
export { allowCalls, forbidCalls, withoutDiscoveryPermissions } from './auth/grants.ts'
export { callPermission, callTargetOf } from './auth/permission.ts'
export { decodeEntry, servicesPrefix } from './discovery/entry.ts'
export { fieldsOf, isSwitch, shapeOf } from './definition/shape.ts'
export type { Field, Shape } from './definition/shape.ts'
export type { Description, EndpointDescription } from './definition/describe.ts'
