/** Validation rules for the options of the public API, shared by the node and client implementations. */
import { NitroError, OptionRules, expiryNames } from '../../base/index.ts'
import type {
  AddMemberOptions,
  ChangeMembersOptions,
  ChooseStateOptions,
  NewDrawKeyOptions,
  SnapshotOptions,
} from './admin.ts'
import type { NamespaceKeyOptions, PermissionInput, UserAddOptions } from './auth.ts'
import type { ReadOptions, RequestOptions, WaitOptions } from './engine.ts'
import type { InviteOptions } from './trust.ts'

export const requestRules = new OptionRules<RequestOptions>(
  { timeoutMs: 'number', signal: 'signal' },
  { ignoresStrayArgument: true },
)

export const readRules = new OptionRules<ReadOptions>(
  { ...requestRules.types, consistency: 'string' },
  { ignoresStrayArgument: true },
)

export const waitRules = new OptionRules<WaitOptions>({ ...requestRules.types, waitMs: 'number' })

export const addMemberRules = new OptionRules<AddMemberOptions>({ learner: 'boolean', ...requestRules.types })
export const changeMembersRules = new OptionRules<ChangeMembersOptions>({ force: 'boolean', ...requestRules.types })

export const newDrawKeyRules = new OptionRules<NewDrawKeyOptions>({ signed: 'object', ...requestRules.types })
export const chooseStateRules = new OptionRules<ChooseStateOptions>({ signed: 'object', ...requestRules.types })
export const snapshotRules = new OptionRules<SnapshotOptions>({ secretFor: 'object', ...requestRules.types })

export const userAddRules = new OptionRules<UserAddOptions>({
  password: 'string',
  noPassword: 'truthy',
  ...requestRules.types,
})

export const inviteRules = new OptionRules<InviteOptions>(
  {
    user: 'string',
    service: 'string',
    role: 'string',
    learner: 'boolean',
    uses: 'number',
    ttlMs: 'number',
    ...requestRules.types,
  },
  // Without these two, the invite is for a member, who has full access.
  { defined: ['user', 'service'] },
)

export const namespaceKeyRules = new OptionRules<NamespaceKeyOptions>({ earlier: 'number', ...requestRules.types })

const permissionRules = new OptionRules<PermissionInput>(
  { access: 'any', key: 'bytes', rangeEnd: 'bytes' },
  { unsupported: [{ names: expiryNames, advice: 'a permission lasts until it is revoked' }] },
)

/** Throws `PermissionNotGiven`, or `InvalidArgument` if the permission might cover other keys than the caller meant. */
export function checkPermission(permission: PermissionInput | undefined): void {
  if (!permission) throw new NitroError('PermissionNotGiven', 'no permission was given')
  permissionRules.check(permission, 'a permission')
  const { key, rangeEnd, prefix } = permission as Partial<PermissionInput> & { readonly prefix?: unknown }
  if (key === undefined || key === null || (Boolean(prefix) && rangeEnd === undefined)) {
    throw new NitroError(
      'InvalidArgument',
      "a permission needs key, and rangeEnd for a range: the prefix 'a/' is { key: 'a/', rangeEnd: 'a0' }",
    )
  }
  if (!isZeroByte(rangeEnd) || !(key.length === 0 || isZeroByte(key))) return
  const unknown = Object.keys(permission).find((name) => !Object.hasOwn(permissionRules.types, name))
  if (unknown === undefined) return
  throw new NitroError('InvalidArgument', `${unknown}: a permission has no such field, and this one covers all keys`)
}

function isZeroByte(key: string | Uint8Array | undefined): boolean {
  return key?.length === 1 && (key === '\0' || key[0] === 0)
}

/** Checks the options of a request that a node answers without its engine. Throws `InvalidArgument`, or `signal.reason`. */
export function checkLocalRequest(options: RequestOptions | undefined, by: string): void {
  requestRules.check(options, by)
  options?.signal?.throwIfAborted()
}
