/** Reads the users and roles of etcd's database. */
import { NitroError, concatBytes, emptyBytes, equalBytes, latin1, text, utf8 } from '../../../base/index.ts'
import { authLimits } from '../../../execution/index.ts'
import { accessCodes, credentialFormats, isRange } from '../../../execution/machine/foreign-state.ts'
import type { Auth, StoredPermission } from '../../../execution/machine/foreign-state.ts'
import { damaged } from './bolt.ts'
import type { BoltFile } from './bolt.ts'
import { StoredMessage } from './stored-message.ts'

const userFields = { password: 2, roles: 3 } as const
const roleFields = { permissions: 2 } as const
const permissionFields = { access: 1, key: 2, rangeEnd: 3 } as const

/** Fills an empty `auth`. Throws `SnapshotInvalid`, and the errors of {@link Auth} for its limits. */
export async function readUsers(bolt: BoltFile, auth: Auth, signingKey: Uint8Array): Promise<void> {
  for await (const [key, value] of bolt.records('authRoles')) {
    const name = nameOf('role', key)
    auth.addRole(name)
    for (const permission of permissionsOf(new StoredMessage(value))) auth.grantPermission(name, permission)
  }
  for await (const [key, value] of bolt.records('authUsers')) {
    const name = nameOf('user', key)
    const user = new StoredMessage(value)
    const hash = user.bytes(userFields.password)
    auth.addUser(name, hash.length === 0 ? emptyBytes : concatBytes([Uint8Array.of(credentialFormats.bcrypt), hash]))
    for (const role of user.repeated(userFields.roles).map((bytes) => latin1(bytes))) {
      if (role === 'root' || auth.roles.has(role)) auth.grantRole(name, role)
    }
  }
  for await (const [key, value] of bolt.records('auth')) {
    if (latin1(key) === 'authEnabled' && value[0] === 1) auth.enable(signingKey)
  }
}

function nameOf(kind: 'user' | 'role', name: Uint8Array): string {
  const { nameBytes } = authLimits
  if (name.length <= nameBytes && equalBytes(utf8(text(name)), name)) return latin1(name)
  const shown = JSON.stringify(text(name).slice(0, 64))
  throw new NitroError(
    'LimitExceeded',
    `the name of the ${kind} ${shown} is not UTF-8 of at most ${nameBytes} bytes; replace that ${kind} in etcd`,
  )
}

/** etcd may hold several permissions for one range, which add up, and ranges without any key. */
function permissionsOf(role: StoredMessage): StoredPermission[] {
  const byRange = new Map<string, StoredPermission>()
  for (const bytes of role.repeated(roleFields.permissions)) {
    const stored = new StoredMessage(bytes)
    const access = accessCodes[stored.count(permissionFields.access)]
    if (access === undefined) throw damaged('a permission is of an unknown kind')
    const key = latin1(stored.bytes(permissionFields.key)) || '\0'
    const rangeEnd = latin1(stored.bytes(permissionFields.rangeEnd))
    const range = JSON.stringify([key, rangeEnd])
    const earlier = byRange.get(range)?.access ?? access
    byRange.set(range, { key, rangeEnd, access: earlier === access ? access : 'readwrite' })
  }
  return [...byRange.values()].filter(isRange)
}
