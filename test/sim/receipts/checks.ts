/**
 * The checkers of runs with verifying clients. The standard checkers run beside them, and compare the answers that clients
 * accept with the log.
 */
import { equalBytes, hex } from '../../../base/index.ts'
import { decodeCommand, maxEntryCommands, okStatus } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import { decodeReceipt } from '../../../src/proofs/receipt.ts'
import { framesPerBatch } from '../../../src/replica/commands/frames.ts'
import type { FinishedRun, Picture } from '../../simulator/checkers/checker.ts'
import type { Cluster } from '../../simulator/cluster/cluster.ts'
import { addressOf } from '../../../src/testing/cluster/member.ts'
import { describeOperation } from '../../../src/testing/history/history.ts'
import { accomplice, keyOf, plantedKey, stolenKey } from './keys.ts'
import type { SignedLog } from './log.ts'
import type { Operators } from './operators.ts'
import { absentGuest, administrator, workers } from './users.ts'
import type { UserEvents } from './users.ts'
import { exemptIn } from '../../simulator/coverage-table/coverage.ts'

/** What liars write in the names of users, or without a signature. The role of unsigned commands does not cover it. */
export const forgedKey = 'forged user'
/** What they attach to the leases of others. That role covers it. */
export const attachedKey = 'lease/forged'
/** The user that they try to add. */
export const intruder = 'intruder'

/** Checks "receipts are true" and "honest members prove their answers". */
export class ReceiptChecks implements UserEvents {
  private readonly world: Cluster
  private readonly log: SignedLog

  constructor(world: Cluster, log: SignedLog) {
    this.world = world
    this.log = log
  }

  receipt(client: string, receipt: Uint8Array): void {
    const { coverage, violations } = this.world
    const { author, command, head, outcome, position } = decodeReceipt(receipt)
    coverage.hit('receipt: accepted')
    if (this.log.changes.slice(0, head.epoch).some(({ leaving }) => leaving.length > 0))
      coverage.hit('receipt: accepted after a change of members')
    if (outcome.result[0] !== okStatus) coverage.hit('receipt: accepted for a refusal')
    const entry = this.log.entries.get(head.index)
    const isThere = entry?.frames.some(
      ({ commands, user }) => user === author.user && commands.some((one) => equalBytes(one, command)),
    )
    const isDated = entry?.epoch === head.epoch && entry.logTime === head.logTime && entry.wallTime === head.wallTime
    const result = this.log.results.get(`${head.index}/${position}`)
    if (isThere === true && isDated) {
      if (result === undefined)
        return void exemptIn(coverage)('receipts are true: the result of the command was not seen')
      if (equalBytes(result, outcome.result)) return
    }
    const { method, program } = decodeCommand(command)
    const what = `${program}.${method} of ${author.user} at index ${head.index} of epoch ${head.epoch}`
    violations.add('receipts are true', `${client} has accepted a receipt for ${what}, and the log differs`)
  }

  invalid(client: string, address: string, reason: string): void {
    const { coverage, liars, violations } = this.world
    if (liars.map(addressOf).includes(address)) coverage.hit('receipt: a liar was left for a false one')
    else violations.add('honest members prove their answers', `${client} leaves ${address}: ${reason}`)
  }
}

/**
 * Checks "only users write as users", "signed commands run once" and "not executed is true" on the store's history, and
 * "entries keep their limits" for the commands in frames.
 */
export class WriteChecks implements Picture {
  private readonly world: Cluster
  /** The revision at which each unique value was written. */
  private readonly revisions = new Map<string, number>()
  private revision = 0

  constructor(world: Cluster, log: SignedLog) {
    this.world = world
    log.listeners.push((index, { revision }) => {
      const { frames = [] } = log.entries.get(index) ?? {}
      const count = frames.reduce((sum, { commands }) => sum + commands.length, 0)
      if (count > maxEntryCommands || frames.length > framesPerBatch)
        world.violations.add(
          'entries keep their limits',
          `entry ${index} has ${count} commands in ${frames.length} frames`,
        )
      while (this.revision < revision) this.check(++this.revision)
    })
  }

  private check(revision: number): void {
    const { violations, watched } = this.world
    for (const { key, value } of watched.history.at(revision)?.events.filter(({ type }) => type === 'put') ?? []) {
      if (key === forgedKey || key === attachedKey)
        violations.add('only users write as users', `revision ${revision} has the forgery "${value}"`)
      // Each value of these keys is signed once.
      if (!/^r\d$/.test(key) && key !== accomplice) continue
      const earlier = this.revisions.get(value)
      if (earlier !== undefined)
        violations.add('signed commands run once', `${key}=${value} is written at ${earlier} and at ${revision}`)
      this.revisions.set(value, revision)
    }
  }

  finished({ history }: FinishedRun): void {
    const forged = this.world.watched.sync.log.byLabel.get(forgedKey) ?? []
    // A liar copies the resource and the lease of an entry. That of its accomplice's own lock is the accomplice's to use.
    for (const one of forged) {
      if (one.resource.endsWith(` ${accomplice}`))
        exemptIn(this.world.coverage)('only users write as users: the lock is that of the accomplice')
      else
        this.world.violations.add(
          'only users write as users',
          `a liar has used the lease ${one.lease} for ${one.resource}`,
        )
    }
    for (const one of history.operations) {
      const revision = one.outcome === 'failed' ? this.revisions.get(one.value ?? '') : undefined
      if (revision !== undefined)
        this.world.violations.add('not executed is true', `${describeOperation(one)} is written at ${revision}`)
    }
  }
}

/** Checks "keys stay with their users" and "operators decide" after each entry. */
export class AuthorityChecks {
  private readonly world: Cluster
  private readonly log: SignedLog
  private readonly operators: Operators
  private readonly applied = new Set<string>()
  private readonly reported = new Set<string>()
  /** The guests that have redeemed their invites, and whose keys were removed afterwards. */
  private readonly dismissed = new Set<string>()
  private epoch = 0

  constructor(world: Cluster, log: SignedLog, operators: Operators) {
    this.world = world
    this.log = log
    this.operators = operators
  }

  /** Call once the users have their keys. */
  begin(): void {
    const { log, world } = this
    log.listeners.push((index, machine) => {
      this.checkChanges()
      for (const what of this.wrongIn(machine).filter((one) => !this.reported.has(one))) {
        this.reported.add(what)
        world.violations.add('keys stay with their users', `at index ${index} ${what}`)
      }
    })
  }

  private checkChanges(): void {
    for (const { text } of this.log.changes.slice(this.epoch)) {
      const id = hex(text)
      if (!this.operators.approved.has(id) || this.applied.has(id))
        this.world.violations.add('operators decide', `the operators have not chosen the end of epoch ${this.epoch}`)
      this.applied.add(id)
      this.epoch++
    }
  }

  private wrongIn({ auth, trust }: Machine): string[] {
    const { isRequired } = this.log
    const holders = (key: Uint8Array): string[] => [...auth.users.keys()].filter((user) => trust.isKeyOf(user, key))
    const keyless = [administrator, ...workers].filter((user) => !trust.isKeyOf(user, keyOf(user)))
    const isRedeemed = [...trust.invites.values()].some(({ name, takers }) => name === absentGuest && takers.length > 0)
    for (const { name, takers } of trust.invites.values())
      if (takers.length > 0 && !trust.isKeyOf(name, keyOf(name))) this.dismissed.add(name)
    if (!isRequired && holders(plantedKey).length > 0)
      exemptIn(this.world.coverage)('keys stay with their users: signatures are not required yet')
    const returned = [...this.dismissed].filter((user) => trust.isKeyOf(user, keyOf(user)))
    return [
      ...returned.map((user) => `${user} has a key again that was removed`),
      ...[...holders(stolenKey), ...(isRequired ? holders(plantedKey) : [])].map((user) => `${user} has a liar's key`),
      ...keyless.map((user) => `${user} has lost its key`),
      ...(isRedeemed ? ['a liar has redeemed an invite'] : []),
      ...(auth.users.has(intruder) ? ['a liar has added a user'] : []),
      ...(auth.users.get(accomplice)?.roles.includes('root') === true ? [`${accomplice} is root`] : []),
      ...(isRequired && (auth.unsignedRole === undefined || !auth.enabled) ? ['signatures are optional again'] : []),
    ]
  }
}
