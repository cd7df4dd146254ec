/** Grants and revokes a role's permission to call a service, together with the permission to discover its instances. */
import { equalBytes } from '../../../../base/index.ts'
import type { Auth, AuthRole, Permission, RequestOptions } from '../../../api/index.ts'
import { callPermission, callTargetOf, discoveryPermission } from './permission.ts'
import type { CallPermission } from './permission.ts'

/**
 * Lets a role call one endpoint (`shop/billing/refund`), all of a service (`shop/billing`), or all services of a namespace (`shop`). Throws
 * `InvalidArgument`, and what `auth.roleGrantPermission` throws.
 */
export async function allowCalls(auth: Auth, role: string, what: string, options?: RequestOptions): Promise<void> {
  const call = callPermission(what)
  const find = discoveryPermission(what)
  const { permissions } = await auth.roleGet(role, options)
  const access = permissions.find((one) => isSame(one, find))?.access
  // A grant replaces the one for the same keys, and services write their own entries.
  if (access === undefined || access === 'write') {
    await auth.roleGrantPermission(role, { ...find, access: access === undefined ? 'read' : 'readwrite' }, options)
  }
  await auth.roleGrantPermission(role, call, options)
}

/** Undoes {@link allowCalls}, for the same `what`. Throws `InvalidArgument`, and what `auth.roleRevokePermission` throws. */
export async function forbidCalls(auth: Auth, role: string, what: string, options?: RequestOptions): Promise<void> {
  const call = callPermission(what)
  const find = discoveryPermission(what)
  await auth.roleRevokePermission(role, call.key, call.rangeEnd, options)
  const { permissions } = await auth.roleGet(role, options)
  if (permissions.some((one) => isSame(one, find) && one.access === 'read') && !isNeeded(permissions, find)) {
    await auth.roleRevokePermission(role, find.key, find.rangeEnd, options)
  }
}

/** Returns a role's permissions without the discovery permissions that its call permissions imply. */
export function withoutDiscoveryPermissions({ permissions }: AuthRole): readonly Permission[] {
  const implied = permissions.flatMap((one) => impliedPermission(one) ?? [])
  return permissions.filter((one) => one.access !== 'read' || !implied.some((find) => isSame(one, find)))
}

function isNeeded(permissions: readonly Permission[], find: CallPermission): boolean {
  return permissions.some((one) => isSame(impliedPermission(one), find))
}

/** Returns the discovery permission implied by a call permission, or undefined for other permissions. */
function impliedPermission({ key, rangeEnd }: Permission): CallPermission | undefined {
  const what = callTargetOf(key, rangeEnd)
  return what === undefined ? undefined : discoveryPermission(what)
}

function isSame(one: Pick<Permission, 'key' | 'rangeEnd'> | undefined, other: CallPermission): boolean {
  return one !== undefined && equalBytes(one.key, other.key) && equalBytes(one.rangeEnd ?? none, other.rangeEnd ?? none)
}

const none = new Uint8Array()
