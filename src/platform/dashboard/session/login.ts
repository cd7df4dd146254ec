/**
 * Logins, and what the browser keeps of them. A token is in `sessionStorage`, which belongs to one tab and one port; a password is never
 * kept. An invite counts once, so it makes the browser a device, whose key stays until its user logs out.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { ConnectOptions } from '../../../client/web.ts'

export type Login =
  | { readonly kind: 'none' }
  | { readonly kind: 'password'; readonly user: string; readonly password: string }
  | { readonly kind: 'token'; readonly token: string }
  /** With `token` it is the device's last login, which counts also without a majority, but is not renewed. */
  | { readonly kind: 'device'; readonly invite?: string; readonly token?: string | undefined }

const device = 'nitrostate-dashboard'
const names = {
  token: 'token',
  device: 'device',
  deviceToken: 'device-token',
  namespace: 'namespace',
  noShortcut: 'no-shortcut',
} as const

export function optionsOf(login: Login): Partial<ConnectOptions> {
  if (login.kind === 'password') return { user: login.user, password: login.password }
  if (login.kind !== 'none' && login.token !== undefined) return { token: login.token }
  return login.kind === 'device' ? { device, invite: login.invite } : {}
}

/** Browsers that are told to keep nothing throw at each use of a storage. Then a login lasts until the page is loaded again. */
function tried<T>(use: () => T): T | undefined {
  try {
    return use()
  } catch {
    return undefined
  }
}

export function keptLogin(): Login {
  const token = tried(() => sessionStorage.getItem(names.token))
  if (typeof token === 'string') return { kind: 'token', token }
  if (tried(() => localStorage.getItem(names.device)) !== device) return { kind: 'none' }
  return { kind: 'device', token: tried(() => sessionStorage.getItem(names.deviceToken)) ?? undefined }
}

export function keepLogin({ kind }: Login, token: string | undefined): void {
  if (kind === 'device') tried(() => localStorage.setItem(names.device, device))
  if (token !== undefined)
    tried(() => sessionStorage.setItem(kind === 'device' ? names.deviceToken : names.token, token))
}

/** A device whose token has ended stays known, unless its user leaves. */
export function forgetLogin(login: Login, isLeaving: boolean): void {
  for (const name of [names.token, names.deviceToken]) tried(() => sessionStorage.removeItem(name))
  if (login.kind !== 'device' || (login.token !== undefined && !isLeaving)) return
  tried(() => localStorage.removeItem(names.device))
  tried(() => indexedDB.deleteDatabase(`${device}-device`))
}

/** Calls `left` when another tab has logged the device out. Returns what ends that. */
export function onDeviceLeft(left: () => void): () => void {
  const changed = ({ key, newValue }: StorageEvent): void => {
    if (key === names.device && newValue === null) left()
  }
  addEventListener('storage', changed)
  return () => removeEventListener('storage', changed)
}

export const keptNamespace = (): string | undefined => tried(() => sessionStorage.getItem(names.namespace)) ?? undefined
export const keepNamespace = (name: string): void => tried(() => sessionStorage.setItem(names.namespace, name))

export const keptShortcut = (): boolean => !tried(() => localStorage.getItem(names.noShortcut))
export const keepShortcut = (isOn: boolean): void =>
  tried(() => (isOn ? localStorage.removeItem(names.noShortcut) : localStorage.setItem(names.noShortcut, 'yes')))

const refusals: ReadonlySet<unknown> = new Set([
  'UserEmpty',
  'InvalidAuthToken',
  'AuthFailed',
  'NoPasswordUser',
  'UserNotFound',
  'InviteInvalid',
])

/** Whether only another login helps against an error of this code. */
export const isRefusalCode = (code: unknown): boolean => refusals.has(code)
export const isRefusal = (error: unknown): boolean => isNitroError(error) && isRefusalCode(error.code)
