/**
 * Computes a member's statement for one phase of distributed key generation for draws (the random beacon): entering the
 * round, dealing shares, verifying them, answering accusations, and storing the resulting share.
 * `docs/internals/draws.md` lists the phases.
 */
import { emptyBytes, equalBytes } from '../../../base/index.ts'
import type { Dealing, KeyPair, Keys, PlacedShare, ValueMap } from '../../../base/index.ts'
import { thresholdOf } from '../../../execution/index.ts'
import type { Ceremony, Round, SealedDealing, Shared } from '../../../execution/index.ts'
import { nodeKeys } from '../../disk/index.ts'
import type { OwnShares } from './own-shares.ts'
import type { DrawsContext } from './context.ts'

export class DkgPhase {
  private readonly context: DrawsContext
  private readonly own: OwnShares
  private readonly keys: Keys
  private readonly number: number
  private readonly round: Round
  /** The existing sharing that this round reshares; undefined for a new key. */
  private readonly before: Shared | undefined

  constructor(context: DrawsContext, own: OwnShares, { rounds, shared }: Ceremony, round: Round) {
    this.context = context
    this.own = own
    this.keys = context.ports.keys ?? nodeKeys
    this.number = rounds
    this.round = round
    this.before = round.isNew ? undefined : (shared ?? undefined)
  }

  /** Returns undefined if this member has no statement in this phase. Rejects if its disk or worker thread fails. */
  async statement(): Promise<ValueMap | undefined> {
    const { phase, entries } = this.round
    if (phase === 'enter') return this.enter()
    const seed = this.own.seedOf(this.number)
    const pair = seed && this.pairOf(seed)
    const entered = entries.find(({ by }) => by === this.context.self)?.keys ?? emptyBytes
    // A member that has lost its seed can't decrypt its shares. It stays silent, because accused dealers would publish
    // them.
    if (seed === undefined || pair === undefined || !equalBytes(pair.publicKeys, entered)) return undefined
    if (phase === 'deal') return this.deal(seed)
    if (phase === 'reveal') return this.reveal(seed)
    return phase === 'hold' ? this.hold(pair) : this.verifyDealings(pair)
  }

  private pairOf(seed: Uint8Array): KeyPair {
    return this.keys.pair(this.keys.derive(seed, 'keys'))
  }

  private placeOf(member: number): number {
    return this.round.members.indexOf(member) + 1
  }

  private async enter(): Promise<ValueMap> {
    const { before, own, context } = this
    if (!(await context.isAble(true))) return { keys: emptyBytes, deals: false, unable: context.unable }
    const { publicKeys } = this.pairOf(await own.enter(this.number))
    return { keys: publicKeys, deals: before === undefined || own.shareOf(before.round) !== undefined, unable: '' }
  }

  /** Derives the dealing from the seed, so that it is the same on every call and after a restart. */
  private async dealing(seed: Uint8Array): Promise<Dealing | undefined> {
    const { before, round, context } = this
    const share = before && this.own.shareOf(before.round)
    if (before !== undefined && share === undefined) return undefined
    return context.sharing.deal({
      seed: this.keys.derive(seed, 'dealing'),
      share,
      threshold: thresholdOf(round),
      count: round.members.length,
      context: context.contextOf(this.number, context.self),
    })
  }

  private async deal(seed: Uint8Array): Promise<ValueMap | undefined> {
    const dealing = await this.dealing(seed)
    if (dealing === undefined) return undefined
    const { entries, members } = this.round
    const sealed = members.map((member, at) => {
      const keys = entries.find(({ by }) => by === member)?.keys ?? emptyBytes
      return this.sealed(keys, dealing.shares[at] ?? emptyBytes, this.keys.derive(seed, `seal ${member}`))
    })
    return { commitments: dealing.commitments, proof: dealing.proof, sealed }
  }

  /** Encrypts a share. Returns empty bytes for a member that entered without valid keys. */
  private sealed(keys: Uint8Array, share: Uint8Array, once: Uint8Array): Uint8Array {
    try {
      return keys.length === 0 ? emptyBytes : this.keys.seal(keys, share, once)
    } catch {
      return emptyBytes
    }
  }

  private async reveal(seed: Uint8Array): Promise<ValueMap | undefined> {
    const dealing = await this.dealing(seed)
    const shareOf = (member: number): Uint8Array => dealing?.shares[this.placeOf(member) - 1] ?? emptyBytes
    return dealing && { shares: this.accusersOf(this.context.self).map(shareOf) }
  }

  private accusersOf(member: number): readonly number[] {
    return this.round.accusations.find(({ dealer }) => dealer === member)?.accusers ?? []
  }

  /** The shares of a dealing that this member can see, its own first: a share that was revealed takes the place of the sealed one. */
  private sharesOf({ by, sealed }: SealedDealing, pair: KeyPair): readonly [PlacedShare, ...PlacedShare[]] {
    const shown = this.round.revealed.find((one) => one.by === by)?.shares ?? []
    const revealed = this.accusersOf(by).map((id, at) => ({ place: this.placeOf(id), share: shown[at] ?? emptyBytes }))
    const place = this.placeOf(this.context.self)
    const own = revealed.find((one) => one.place === place)?.share ?? pair.open(sealed[place - 1] ?? emptyBytes)
    return [{ place, share: own ?? emptyBytes }, ...revealed.filter((one) => one.place !== place)]
  }

  private isGood(dealing: SealedDealing, pair: KeyPair): Promise<boolean> {
    const { before, context } = this
    const { by, commitments, proof } = dealing
    return context.sharing.judge({
      commitments,
      proof,
      threshold: thresholdOf(this.round),
      context: context.contextOf(this.number, by),
      before: before && { commitments: before.commitments, place: before.members.indexOf(by) + 1 },
      shares: this.sharesOf(dealing, pair),
    })
  }

  private async verifyDealings(pair: KeyPair): Promise<ValueMap> {
    const good: number[] = []
    for (const dealing of this.round.dealings) {
      if (await this.isGood(dealing, pair)) good.push(dealing.by)
      else this.context.reportFault(dealing.by, 'a dealer of the key of draws has given a wrong share')
    }
    return { good }
  }

  private async hold(pair: KeyPair): Promise<ValueMap | undefined> {
    const { before, round, context } = this
    // Other members may have accepted a dealer that this member has not verified, or has rejected.
    const good = round.verdicts.find(({ by }) => by === context.self)?.good ?? []
    for (const dealing of round.dealings) {
      if (!good.includes(dealing.by) && !(await this.isGood(dealing, pair))) return undefined
    }
    const dealings = round.dealings.map((dealing) => ({
      commitments: dealing.commitments,
      share: this.sharesOf(dealing, pair)[0].share,
      place: (before ?? round).members.indexOf(dealing.by) + 1,
    }))
    const { commitments, share } = await context.sharing.join({ isNew: before === undefined, dealings })
    await this.own.hold(this.number, share)
    return { commitments }
  }
}
