/**
 * Saves and restores the dashboard's login in browser storage. A token is in `sessionStorage`, which is scoped to one
 * tab and one port. A password is never stored. An invite works only once, so it registers the browser as a device,
 * whose key is kept until the user logs out.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { ConnectOptions } from '../../../client/web.ts'
import { tried } from './storage.ts'

export type Login =
  | { readonly kind: 'none' }
  | { readonly kind: 'password'; readonly user: string; readonly password: string }
  | { readonly kind: 'token'; readonly token: string }
  /** `token` is the device's last token. It works without a quorum, but is not renewed. */
  | { readonly kind: 'device'; readonly invite?: string; readonly token?: string | undefined }

const device = 'nitrostate-dashboard'
const names = {
  token: 'token',
  device: 'device',
  deviceToken: 'device-token',
  exactTimes: 'exact-times',
  noShortcut: 'no-shortcut',
} as const

export function optionsOf(login: Login): Partial<ConnectOptions> {
  if (login.kind === 'password') return { user: login.user, password: login.password }
  if (login.kind !== 'none' && login.token !== undefined) return { token: login.token }
  return login.kind === 'device' ? { device, invite: login.invite } : {}
}

export function savedLogin(): Login {
  const token = tried(() => sessionStorage.getItem(names.token))
  if (typeof token === 'string') return { kind: 'token', token }
  if (tried(() => localStorage.getItem(names.device)) !== device) return { kind: 'none' }
  return { kind: 'device', token: tried(() => sessionStorage.getItem(names.deviceToken)) ?? undefined }
}

export function savedToken(): string | undefined {
  const login = savedLogin()
  return 'token' in login ? login.token : undefined
}

export const hasLink = (): boolean => /^#(?:secret|invite)=/.test(location.hash)

/** Takes the `secret` and the `invite` of a link from `nitrostate gateway dashboard` out of the address bar. */
export function takeLink(): URLSearchParams {
  if (!hasLink()) return new URLSearchParams()
  const link = new URLSearchParams(location.hash.slice(1))
  history.replaceState(null, '', '#/')
  return link
}

export function linkedLogin(invite: string | null): Login | undefined {
  if (invite === null) return undefined
  tried(() => sessionStorage.removeItem(names.token))
  return { kind: 'device', invite }
}

export function saveLogin({ kind }: Login, token: string | undefined): void {
  if (kind === 'device') tried(() => localStorage.setItem(names.device, device))
  if (token !== undefined)
    tried(() => sessionStorage.setItem(kind === 'device' ? names.deviceToken : names.token, token))
}

/**
 * Clears the saved login. If only a device's token has expired, the device's key is kept, unless the user is logging
 * out.
 */
export function forgetLogin(login: Login, isLeaving: boolean): void {
  for (const name of [names.token, names.deviceToken]) tried(() => sessionStorage.removeItem(name))
  if (login.kind !== 'device' || (login.token !== undefined && !isLeaving)) return
  tried(() => localStorage.removeItem(names.device))
  tried(() => indexedDB.deleteDatabase(`${device}-device`))
}

/** Calls `left` when another tab logs the device out. Returns a function that unsubscribes. */
export function onDeviceLogout(left: () => void): () => void {
  const changed = ({ key, newValue }: StorageEvent): void => {
    if (key === names.device && newValue === null) left()
  }
  addEventListener('storage', changed)
  return () => removeEventListener('storage', changed)
}

export const savedExactTimes = (): boolean => tried(() => localStorage.getItem(names.exactTimes)) === 'true'
export const saveExactTimes = (isOn: boolean): void => tried(() => localStorage.setItem(names.exactTimes, `${isOn}`))

export const savedShortcut = (): boolean => !tried(() => localStorage.getItem(names.noShortcut))
export const saveShortcut = (isOn: boolean): void =>
  tried(() => (isOn ? localStorage.removeItem(names.noShortcut) : localStorage.setItem(names.noShortcut, 'yes')))

const loginErrorCodes: ReadonlySet<unknown> = new Set([
  'UserEmpty',
  'InvalidAuthToken',
  'AuthFailed',
  'NoPasswordUser',
  'UserNotFound',
  'InviteInvalid',
])

/** Whether this error code means that the user must log in again. */
export const isLoginErrorCode = (code: unknown): boolean => loginErrorCodes.has(code)
export const isLoginError = (error: unknown): boolean => isNitroError(error) && isLoginErrorCode(error.code)
