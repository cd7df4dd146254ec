/** The IPC messages between the document benchmark and its client processes. */

export type WorkerRequest =
  /** Open a text for each client, over so many connections. */
  | { readonly kind: 'gather'; readonly clients: number; readonly connections: number }
  /** Each client edits its text continuously, with at most `open` unacknowledged changes. */
  | { readonly kind: 'change'; readonly ms: number; readonly open: number }
  /** Edit texts that another client has open, and wait until it receives each change. */
  | { readonly kind: 'tell'; readonly times: number }
  /** Let several writers change one text so many times. */
  | { readonly kind: 'write'; readonly name: string; readonly edits: number }
  /** Open the text with a new client that has no copy of it. */
  | { readonly kind: 'open'; readonly name: string; readonly length: number; readonly times: number }

export type WorkerReply =
  | { readonly kind: 'ready' }
  | { readonly kind: 'gathered' }
  | { readonly kind: 'changed'; readonly changes: number; readonly ms: number }
  | { readonly kind: 'heard'; readonly delaysMs: readonly number[] }
  | { readonly kind: 'written'; readonly length: number }
  | { readonly kind: 'opened'; readonly ms: readonly number[] }
