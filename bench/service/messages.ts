/** The IPC messages between the RPC benchmark and its server and caller processes. */

export type WorkerRequest =
  /** Run this many closed-loop callers for `ms`. */
  | { readonly kind: 'load'; readonly callers: number; readonly ms: number }
  /** Report the CPU time used so far. */
  | { readonly kind: 'usage' }

export type WorkerReply =
  | { readonly kind: 'serving'; readonly port: number }
  | { readonly kind: 'connected' }
  | { readonly kind: 'loaded'; readonly calls: number; readonly ms: number }
  | { readonly kind: 'used'; readonly cpuUs: number }
