/**
 * Permissions: what a role may do with which keys. Ranges are written as in etcd: without an end only the key, with an end of one zero
 * byte every key from there on. Keys and names are latin1 of their bytes, so that `<` is byte order.
 */
import { NitroError } from '../../base/index.ts'
import type { ByteReader, ByteWriter } from '../../base/index.ts'
import { KeyIntervals } from './intervals.ts'
import type { KeyInterval } from './intervals.ts'
import { isProductKey } from './reserved.ts'

/** What a permission allows. */
export type Access = 'read' | 'write' | 'readwrite'

/** Kinds of access by code, which is etcd's. */
export const accessCodes: readonly Access[] = ['read', 'write', 'readwrite']

export interface StoredPermission {
  readonly access: Access
  readonly key: string
  /** Empty for only the key. */
  readonly rangeEnd: string
}

/** The end that stands for every key from the first key on. */
export const openEnd = '\0'

/** The permission that is reported for the role `root`. */
export const rootPermission: StoredPermission = { access: 'readwrite', key: '', rangeEnd: openEnd }

/** Whether a permission has any keys: one key that is not empty, or a range from such a key up to a later key or without end. */
export function isRange({ key, rangeEnd }: Pick<StoredPermission, 'key' | 'rangeEnd'>): boolean {
  return key !== '' && (rangeEnd === '' || rangeEnd === openEnd || key < rangeEnd)
}

/** What a user may do, from all roles together. */
export interface UserAccess {
  /** Whether the user may do everything. */
  readonly root: boolean
  readonly read: KeyIntervals
  readonly write: KeyIntervals
  /**
   * The permissions on product keys (`reserved.ts`). Only a permission whose range starts at a product key applies to
   * them.
   */
  readonly product: { readonly read: KeyIntervals; readonly write: KeyIntervals }
}

/** The union of permissions. */
export function accessFrom(permissions: readonly StoredPermission[], root: boolean): UserAccess {
  const of = (from: readonly StoredPermission[], other: Access): KeyIntervals =>
    new KeyIntervals(from.filter(({ access }) => access !== other).map(intervalOf))
  const product = permissions.filter(({ key }) => isProductKey(key))
  return {
    root,
    read: of(permissions, 'write'),
    write: of(permissions, 'read'),
    product: { read: of(product, 'write'), write: of(product, 'read') },
  }
}

function intervalOf({ key, rangeEnd }: StoredPermission): KeyInterval {
  if (rangeEnd === openEnd) return { start: key, end: undefined }
  return { start: key, end: rangeEnd === '' ? `${key}\0` : rangeEnd }
}

export function writePermissions(writer: ByteWriter, permissions: readonly StoredPermission[]): void {
  writer.uint(permissions.length)
  for (const permission of permissions) writePermission(writer, permission)
}

/** Reads permissions. Throws `MalformedFrame`. */
export function readPermissions(reader: ByteReader): StoredPermission[] {
  const permissions: StoredPermission[] = []
  for (let left = reader.uint(); left > 0; left--) permissions.push(readPermission(reader))
  return permissions
}

export function writePermission(writer: ByteWriter, { access, key, rangeEnd }: StoredPermission): void {
  writer.u8(accessCodes.indexOf(access))
  writer.latin1(key)
  writer.latin1(rangeEnd)
}

/** Reads a permission. Throws `MalformedFrame`. */
export function readPermission(reader: ByteReader): StoredPermission {
  const access = accessCodes[reader.u8()]
  if (access === undefined) throw new NitroError('MalformedFrame', 'a permission of an unknown kind')
  return { access, key: reader.latin1(), rangeEnd: reader.latin1() }
}
