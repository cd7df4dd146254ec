/**
 * This member's secret key shares and round seed for draws (the random beacon), cached in memory and written through to
 * disk. Callers must not change them concurrently.
 */
import { asNitroError, hex } from '../../../base/index.ts'
import type { Ceremony } from '../../../execution/index.ts'
import type { SmallFile } from '../../disk/index.ts'
import type { DrawsContext } from './context.ts'
import { encodeSecrets, readSecrets } from './share-file.ts'
import type { Secret, Secrets } from './share-file.ts'

const seedBytes = 32

export class OwnShares {
  private readonly context: DrawsContext
  private readonly file: SmallFile
  private secrets: Secrets
  private isRead = false

  constructor(context: DrawsContext, file: SmallFile) {
    this.context = context
    this.file = file
    this.secrets = { owner: `${hex(context.cluster)} ${context.self}`, shares: [], seeds: [] }
  }

  /**
   * Reads the file once. A damaged file counts as empty and is replaced. After an I/O error the file may be intact, and
   * is left alone.
   */
  async open(): Promise<void> {
    if (this.isRead) return
    const found = await this.trackFailure(readSecrets(this.file))
    if (found !== undefined && found !== 'damaged' && found.owner === this.secrets.owner) this.secrets = found
    else if (found !== undefined) {
      const message = "the file shares is damaged or another member's: this member has no share until the next dealing"
      this.context.ports.logger.warn({}, message)
      await this.save({})
    }
    this.isRead = true
  }

  /** Returns this member's share from a round, if it has one. */
  shareOf(round: number): Uint8Array | undefined {
    return this.secrets.shares.find((one) => one.round === round)?.bytes
  }

  seedOf(round: number): Uint8Array | undefined {
    return this.secrets.seeds.find((one) => one.round === round)?.bytes
  }

  /**
   * Whether the file has a later round than the state. That happens after a restart, until the log has been replayed.
   */
  isAheadOf({ rounds }: Ceremony): boolean {
    const { seeds, shares } = this.secrets
    return [...seeds, ...shares].some(({ round }) => round > rounds)
  }

  /** The seed of a round, which is made if there is none. */
  async enter(round: number): Promise<Uint8Array> {
    const known = this.seedOf(round)
    if (known !== undefined) return known
    const bytes = this.context.ports.random.bytes(seedBytes)
    await this.save({ seeds: [{ round, bytes }] })
    return bytes
  }

  async hold(round: number, bytes: Uint8Array): Promise<void> {
    await this.save({ shares: [...this.secrets.shares.filter((one) => one.round !== round), { round, bytes }] })
  }

  /**
   * Erases everything except the current share and the secrets of the running round. A threshold of old shares could
   * still sign any name.
   */
  async eraseObsolete({ round, rounds, shared }: Ceremony): Promise<void> {
    const isOpen = (one: Secret): boolean => round !== null && one.round === rounds
    const isPresent = (one: Secret): boolean => one.round === shared?.round
    const seeds = this.secrets.seeds.filter(isOpen)
    const shares = this.secrets.shares.filter((one) => isOpen(one) || isPresent(one))
    const isTidy = seeds.length === this.secrets.seeds.length && shares.length === this.secrets.shares.length
    if (!isTidy) await this.save({ seeds, shares })
  }

  async erase(): Promise<void> {
    await this.save({ seeds: [], shares: [] })
  }

  private async save(change: Partial<Secrets>): Promise<void> {
    const next = { ...this.secrets, ...change }
    await this.trackFailure(this.file.write(encodeSecrets(next)))
    this.secrets = next
  }

  /** Records whether a file operation failed. Clients see the reason, so it contains no path. */
  private async trackFailure<T>(use: Promise<T>): Promise<T> {
    try {
      const outcome = await use
      this.context.diskFailure = ''
      return outcome
    } catch (error) {
      const { code, details } = asNitroError(error)
      this.context.diskFailure = `the file shares can't be read or written (${String(details['errno'] ?? code)})`
      throw error
    }
  }
}
