/** The secrets of this member, as they are on its disk. One caller at a time changes them. */
import { asNitroError, hex } from '../../../base/index.ts'
import type { Ceremony } from '../../../execution/index.ts'
import type { Seat } from './seat.ts'
import type { Secret, Secrets, ShareFile } from './share-file.ts'

const seedBytes = 32

export class OwnShares {
  private readonly seat: Seat
  private readonly file: ShareFile
  private secrets: Secrets
  private isRead = false

  constructor(seat: Seat, file: ShareFile) {
    this.seat = seat
    this.file = file
    this.secrets = { owner: `${hex(seat.cluster)} ${seat.self}`, shares: [], seeds: [] }
  }

  /** Reads the file once. A damaged one counts as empty, and is replaced; one that can't be read may be whole, and is left alone. */
  async open(): Promise<void> {
    if (this.isRead) return
    const found = await this.noted(this.file.read())
    if (found !== undefined && found !== 'damaged' && found.owner === this.secrets.owner) this.secrets = found
    else if (found !== undefined) {
      const message = "the file shares is damaged or another member's: this member has no share until the next dealing"
      this.seat.ports.logger.warn({}, message)
      await this.keep({})
    }
    this.isRead = true
  }

  /** The share that a round has given; undefined if there is none. */
  shareOf(round: number): Uint8Array | undefined {
    return this.secrets.shares.find((one) => one.round === round)?.bytes
  }

  seedOf(round: number): Uint8Array | undefined {
    return this.secrets.seeds.find((one) => one.round === round)?.bytes
  }

  /** Whether the disk knows of a later round than this state: after a start the state is older until the log is applied again. */
  isAheadOf({ rounds }: Ceremony): boolean {
    const { seeds, shares } = this.secrets
    return [...seeds, ...shares].some(({ round }) => round > rounds)
  }

  /** The seed of a round, which is made if there is none. */
  async enter(round: number): Promise<Uint8Array> {
    const known = this.seedOf(round)
    if (known !== undefined) return known
    const bytes = this.seat.ports.random.bytes(seedBytes)
    await this.keep({ seeds: [{ round, bytes }] })
    return bytes
  }

  async hold(round: number, bytes: Uint8Array): Promise<void> {
    await this.keep({ shares: [...this.secrets.shares.filter((one) => one.round !== round), { round, bytes }] })
  }

  /** Erases all that is neither the present share nor of the round under way: a threshold of old shares would sign every name. */
  async tidy({ round, rounds, shared }: Ceremony): Promise<void> {
    const isOpen = (one: Secret): boolean => round !== null && one.round === rounds
    const isPresent = (one: Secret): boolean => one.round === shared?.round
    const seeds = this.secrets.seeds.filter(isOpen)
    const shares = this.secrets.shares.filter((one) => isOpen(one) || isPresent(one))
    const isTidy = seeds.length === this.secrets.seeds.length && shares.length === this.secrets.shares.length
    if (!isTidy) await this.keep({ seeds, shares })
  }

  async erase(): Promise<void> {
    await this.keep({ seeds: [], shares: [] })
  }

  private async keep(change: Partial<Secrets>): Promise<void> {
    const next = { ...this.secrets, ...change }
    await this.noted(this.file.write(next))
    this.secrets = next
  }

  /** Callers hear the reason, so it names no path. */
  private async noted<T>(use: Promise<T>): Promise<T> {
    try {
      const outcome = await use
      this.seat.diskFailure = ''
      return outcome
    } catch (error) {
      const { code, details } = asNitroError(error)
      this.seat.diskFailure = `the file shares can't be read or written (${String(details['errno'] ?? code)})`
      throw error
    }
  }
}
