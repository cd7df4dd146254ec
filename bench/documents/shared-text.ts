/** The interface that each system in the document benchmark implements: a text that clients share through a server. */

/** One client's copy of a text. */
export interface SharedText {
  readonly length: number
  /** Changes the local copy at once. Resolves when the server has acknowledged the change. */
  edit(at: number, remove: number, insert: string): Promise<void>
  /** Sets the one listener, which is called when a remote change arrives. */
  listen(onChange: () => void): void
  close(): Promise<void>
}

/** One client, with its connection. */
export interface TextClient {
  /** Opens a text, and resolves once it is in sync with the server. A missing text starts empty. */
  open(name: string): Promise<SharedText>
  close(): Promise<void>
}

/** One of the compared systems. */
export interface Peer {
  /** `addresses` are those of its servers. */
  connect(addresses: readonly string[]): Promise<TextClient>
}
