/**
 * Logins, and what the browser keeps of them. A token is in `sessionStorage`, which belongs to one tab and one port; a password is never
 * kept. An invite counts once, so it makes the browser a device, whose key stays until its user logs out.
 */
import { isNitroError } from '../../../base/index.ts'
import type { ConnectOptions } from '../../client/web.ts'

export type Login =
  | { readonly kind: 'none' }
  | { readonly kind: 'password'; readonly user: string; readonly password: string }
  | { readonly kind: 'token'; readonly token: string }
  | { readonly kind: 'device'; readonly invite?: string }

const device = 'nitrostate-dashboard'
const names = { token: 'token', device: 'device', namespace: 'namespace', noShortcut: 'no-shortcut' } as const

export function optionsOf(login: Login): Partial<ConnectOptions> {
  if (login.kind === 'password') return { user: login.user, password: login.password }
  if (login.kind === 'token') return { token: login.token }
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
  return tried(() => localStorage.getItem(names.device)) === device ? { kind: 'device' } : { kind: 'none' }
}

export function keepLogin({ kind }: Login, token: string | undefined): void {
  if (kind === 'device') tried(() => localStorage.setItem(names.device, device))
  else if (token !== undefined) tried(() => sessionStorage.setItem(names.token, token))
}

export function forgetLogin({ kind }: Login): void {
  tried(() => sessionStorage.removeItem(names.token))
  if (kind !== 'device') return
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
  ...['UserEmpty', 'InvalidAuthToken', 'AuthFailed', 'NoPasswordUser', 'UserNotFound', 'InviteInvalid'],
])

/** Whether only another login helps against an error of this code. */
export const isRefusalCode = (code: unknown): boolean => refusals.has(code)
export const isRefusal = (error: unknown): boolean => isNitroError(error) && isRefusalCode(error.code)
