/**
 * Computes this member's partial signatures for draws (the random beacon). It signs only names that are committed to
 * the log, so no value can be known before it is drawn.
 */
import { concatBytes, emptyBytes, latin1, messageOf } from '../../../base/index.ts'
import type { SignRequest } from './frames.ts'
import type { OwnShares } from './own-shares.ts'
import type { DrawsContext } from './context.ts'

/** The most concurrent requests per peer. */
const requestsMax = 4
/** On BFT the worker gets so many names at once, so that the full batches of Byzantine members delay other draws little. */
const bftTaskNames = 8

export class Signer {
  private readonly context: DrawsContext
  private readonly own: OwnShares
  private readonly requests = new Map<number, number>()

  constructor(context: DrawsContext, own: OwnShares) {
    this.context = context
    this.own = own
  }

  async handleRequest(from: number, request: SignRequest): Promise<void> {
    const { requests, context } = this
    requests.set(from, (requests.get(from) ?? 0) + 1)
    const parts = (requests.get(from) ?? 0) > requestsMax ? emptyBytes : await this.partsOf(request)
    requests.set(from, (requests.get(from) ?? 0) - 1)
    context.send(from, { kind: 'parts', id: request.id, parts })
  }

  /** Returns the partial signatures, or empty bytes if this member can't sign. */
  async partsOf({ names, round }: Pick<SignRequest, 'names' | 'round'>): Promise<Uint8Array> {
    const { context } = this
    const isCommitted = (): boolean => context.read((draws) => names.every((name) => draws.has(latin1(name)))) === true
    try {
      // The member that asks may have applied more.
      if (!isCommitted() || context.ceremony?.shared?.round !== round) await context.catchUp()
      const shared = context.ceremony?.shared
      const share = this.own.shareOf(round)
      if (!isCommitted() || shared?.round !== round || share === undefined || !(await context.isAble()))
        return emptyBytes
      const count = shared.members.length
      if (!context.isBft) return await context.sharing.parts({ share, count, names })
      const parts: Uint8Array[] = []
      for (let at = 0; at < names.length; at += bftTaskNames)
        parts.push(await context.sharing.parts({ share, count, names: names.slice(at, at + bftTaskNames) }))
      return concatBytes(parts)
    } catch (error) {
      context.ports.logger.debug({ reason: messageOf(error) }, 'no partial signatures of draws were made')
      return emptyBytes
    }
  }
}
