/** The response types of the HTTP endpoints that the gateway serves to the dashboard. */

/**
 * The response to `GET /settings.json` on the dashboard port: settings that the page can't get from a node. It requires
 * no login, so it contains nothing confidential.
 */
export interface DashboardSettings {
  /** The gateway's release. */
  readonly version: string
  /**
   * Whether the dashboard is read-only: nodes reject writes on its connections, and only endpoints marked `reads` can
   * be called.
   */
  readonly readOnly: boolean
  /** The namespace of calls without `Nitro-Namespace`. */
  readonly namespace: string
  /** The absolute path that `gateway dashboard` was given as `--data-dir`, for the commands that the page shows. */
  readonly dataDir?: string | undefined
  /** Whether requests need the secret that the page has got for the link of `gateway dashboard`. */
  readonly needsSecret?: boolean
}

/** A runner that did not respond. */
export interface DashboardSilence {
  readonly host: string
  readonly message: string
}

/** One line of an instance's output. If `stream` is `runner`, it is the runner's message about the instance. */
export interface DashboardLogLine {
  readonly at: number
  readonly host: string
  readonly instance: number
  readonly stream: 'out' | 'err' | 'runner'
  readonly text: string
}

/**
 * One JSON line of the response to `GET /v1/logs?namespace=default&name=helloworld`. The request also accepts `tail`,
 * `since`, `instance` and `follow`, and authenticates with `Authorization: Bearer TOKEN`. `lines` may be empty. An
 * error is always the last item.
 */
export type DashboardLogs =
  | { readonly lines: readonly DashboardLogLine[] }
  | { readonly silent: DashboardSilence }
  | { readonly error: { readonly code: string; readonly message: string } }

/**
 * The response to `GET /v1/stats?namespace=default&name=helloworld`. It requires the same permission as the logs.
 * `cpuMs` is cumulative since the process started.
 */
export interface DashboardStats {
  readonly stats: readonly {
    readonly host: string
    readonly instance: number
    readonly memoryMb: number
    readonly cpuMs: number
  }[]
  readonly silent: readonly DashboardSilence[]
}

/**
 * The response to `GET /v1/traffic?namespace=default`: latency histograms of all calls of apps and requests of
 * websites so far, for the services that the user may see.
 */
export interface DashboardTraffic {
  readonly boundsMs: readonly number[]
  /**
   * `counts[i]` is the number of requests that took longer than `boundsMs[i - 1]` and at most `boundsMs[i]`. The last
   * bucket has no upper bound.
   */
  readonly services: readonly { readonly name: string; readonly counts: readonly number[] }[]
}
