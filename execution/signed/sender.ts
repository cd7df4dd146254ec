/** Tells the handlers who stands behind the command that is running. */

/** The user who has signed a frame. */
export interface FrameSigner {
  /** The name as text, and as the machine compares it: latin1 of its bytes. */
  readonly user: string
  readonly name: string
  /** A view of the entry: copy it to keep it. */
  readonly publicKey: Uint8Array
}

export class Sender {
  /** Set while a command of a frame runs. The key is the user's, unless the command's row says `needsNoKey`. */
  signer: FrameSigner | undefined
  /** Whether the command is an order of the operators. */
  isOrder = false
}
