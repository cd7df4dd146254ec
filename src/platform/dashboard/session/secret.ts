/**
 * Keeps the secret that `nitrostate gateway dashboard` demands, and shows it with every request. It is in `localStorage`,
 * which the tabs of one port share, and which other ports cannot read. It is worthless once the command has ended.
 */
import { tried } from './storage.ts'

const header = 'nitro-dashboard-secret'
const storageKey = 'secret'

/** For a browser whose storage is disabled. */
let inMemory: string | undefined
let report: (isRefused: boolean) => void = () => undefined

const secret = (): string | undefined => tried(() => localStorage.getItem(storageKey)) ?? inMemory

/** A link that was used before changes nothing, so it still works in the browser that has used it. */
export async function exchangeSecret(ofLink: string): Promise<void> {
  const answer = await fetch('v1/secret', { method: 'POST', headers: { [header]: ofLink } })
  if (!answer.ok) return
  const given = (await answer.json()) as { readonly secret: string }
  inMemory = given.secret
  tried(() => localStorage.setItem(storageKey, given.secret))
}

export function secretHeader(): Readonly<Record<string, string>> {
  const shown = secret()
  return shown === undefined ? {} : { [header]: shown }
}

/** Offers the secret as its subprotocol, because a page cannot set headers on a WebSocket. */
export class SocketWithSecret extends WebSocket {
  /** Whether any has opened. The gateway opens one even if no member answers. */
  static hasOpened = false

  constructor(url: string) {
    super(url, secret() ?? [])
    this.addEventListener('open', () => (SocketWithSecret.hasOpened = true))
  }
}

/** Requests `settings.json`, whose answer also tells whether the gateway accepts the secret. */
export async function fetchSettings(options?: RequestInit): Promise<Response> {
  const answer = await fetch('settings.json', { ...options, headers: secretHeader() })
  report(answer.headers.has(header))
  return answer
}

/** Sets the function that hears the outcome of each {@link fetchSettings}. */
export function onSecretChecked(listener: (isRefused: boolean) => void): void {
  report = listener
}
