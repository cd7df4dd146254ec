/** Why peers refuse this node. They are asked again and again, but each reason is logged only once. */
import type { Logger, NitroError } from '../../../base/index.ts'

export class Refusals {
  private readonly logger: Logger
  /** The code of each peer's last reason. */
  private readonly codes = new Map<string, string>()

  constructor(logger: Logger) {
    this.logger = logger
  }

  add(peer: string, { code, message }: NitroError, isJoining: boolean): void {
    // Members dial a reserved place before its newcomer is admitted.
    if (isJoining && code === 'MemberUnknown') return this.logger.debug({ peer, code }, 'refused by a peer')
    if (this.codes.get(peer) === code) return
    this.codes.set(peer, code)
    this.logger.warn({ peer, code, reason: message }, 'refused by a peer')
  }

  /** A peer is linked. */
  end(peer: string): void {
    this.codes.delete(peer)
  }

  /** How many peers say this. */
  count(code: string): number {
    return [...this.codes.values()].filter((one) => one === code).length
  }
}
