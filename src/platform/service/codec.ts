/** What manages services without being an app needs to know: rights to call, entries of the registry, and the fields of inputs. */
export { allowCalls, forbidCalls, withoutFinding } from './rights/granting.ts'
export { callPermission, calledBy } from './rights/permission.ts'
export { decodeEntry, servicesPrefix } from './discovery/entry.ts'
export { fieldsOf, isSwitch, shapeOf } from './definition/shape.ts'
export type { Field, Shape } from './definition/shape.ts'
export type { Description, EndpointDescription } from './definition/describe.ts'
