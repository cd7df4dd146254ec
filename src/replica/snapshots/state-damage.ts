/**
 * Keeps track of damage that no request has met yet: scrubbing, a backup or a snapshot for a peer has found it. The member
 * goes on serving while `background-repair.ts` tries to replace the state.
 */
import type { NitroError } from '../../../base/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

export type DamageFinder = 'scrubbing' | 'a backup' | 'a snapshot'

const remedy =
  'This member serves what is intact. Do not restart it, since a start refuses a damaged state. Bring up a member with an ' +
  'intact state, or else copy the newest data out and restore a backup.'

export class StateDamage {
  /** The same object for as long as the state stays damaged. */
  found: { error: NitroError } | undefined
  private readonly ports: Pick<ReplicaPorts, 'logger' | 'metrics'>
  private readonly ended: () => void
  /** Why the last attempt at a repair has failed. */
  private failure: string | undefined

  constructor(ports: Pick<ReplicaPorts, 'logger' | 'metrics'>, ended: () => void) {
    this.ports = ports
    this.ended = ended
  }

  /** The error at which reading the whole state would fail, if the process survived it; undefined if it can be read. */
  get readError(): NitroError | undefined {
    const error = this.found?.error
    return error?.details['isReadable'] === true ? undefined : error
  }

  /** What is damaged and what to do, in sentences for an operator. */
  get description(): string | undefined {
    if (this.found === undefined) return undefined
    const outlook =
      this.failure === undefined ? 'It is being repaired.' : `It is not repaired: ${this.failure}. ${remedy}`
    return `${this.found.error.message}. ${outlook}`
  }

  report(error: NitroError, by: DamageFinder): void {
    if (this.found !== undefined) return void (this.found.error = error)
    this.found = { error }
    this.ports.metrics.add('nitrostate_scrub_damage_found_total')
    this.ports.logger.error({ reason: error.message }, `${by} has found damage in the state: fetching it from a peer`)
  }

  repairFailed(why: string): void {
    this.failure = why
    this.ports.logger.error({ reason: this.found?.error.message, why, remedy }, 'the damaged state is not repaired yet')
  }

  /** Another state is in place. */
  replaced(): void {
    if (this.found === undefined) return
    this.ports.metrics.add('nitrostate_scrub_repairs_total')
    this.end('the damaged state is repaired: check the disk')
  }

  /** The whole state was read again without a fault: the damaged part is no longer in use, or one read had gone wrong. */
  gone(): void {
    if (this.found !== undefined) this.end('the damage in the state is gone: check the disk')
  }

  private end(message: string): void {
    this.found = undefined
    this.failure = undefined
    this.ports.logger.warn({}, message)
    this.ended()
  }
}
