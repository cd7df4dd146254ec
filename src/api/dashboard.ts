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
