/** What the dashboard's page and its gateway agree on. */

/** `GET /settings.json` at the dashboard's port: what the page can't ask a node. Everybody who reaches the port may know it. */
export interface DashboardSettings {
  /** The gateway's release. */
  readonly version: string
  /** Nodes refuse changes over the page's links, and only endpoints with `reads` can be called. */
  readonly readOnly: boolean
  /** The namespace of calls without `Nitro-Namespace`. */
  readonly namespace: string
  /** The port for calls, for `curl` lines: at the host of the page, unless it is on loopback only. Absent until it is open. */
  readonly services?: { readonly port: number; readonly isLoopback: boolean; readonly isEncrypted: boolean }
}

/** A runner that gave no answer. */
export interface DashboardSilence {
  readonly host: string
  readonly message: string
}

/** A line that an instance has written, or with `runner` what its runner says of it. */
export interface DashboardLogLine {
  readonly at: number
  readonly host: string
  readonly instance: number
  readonly stream: 'out' | 'err' | 'runner'
  readonly text: string
}

/**
 * One line of JSON of `GET /v1/logs?namespace=default&name=helloworld`, which also takes `tail`, `since`, `instance` and `follow`. The
 * login is `Authorization: Bearer TOKEN`. Lists of lines may be empty; an error is the last item.
 */
export type DashboardLogs =
  | { readonly lines: readonly DashboardLogLine[] }
  | { readonly silent: DashboardSilence }
  | { readonly error: { readonly code: string; readonly message: string } }

/** `GET /v1/stats?namespace=default&name=helloworld`, for whoever may read its logs. `cpuMs` counts from the start of the process. */
export interface DashboardStats {
  readonly stats: readonly {
    readonly host: string
    readonly instance: number
    readonly memoryMb: number
    readonly cpuMs: number
  }[]
  readonly silent: readonly DashboardSilence[]
}

/** `GET /v1/traffic?namespace=default`: all requests so far at the port for calls, of the services that the login may see. */
export interface DashboardTraffic {
  readonly boundsMs: readonly number[]
  /** Each count is of requests that took at most the bound at its place, and longer than the one before. The last has no bound. */
  readonly services: readonly { readonly name: string; readonly counts: readonly number[] }[]
}
