/**
 * Charges each command of a BFT cluster to the member that made its entry, and refuses commands while that member has no
 * fuel. A refusal comes before the command's session sees it, so the client can send the same bytes again.
 *
 * Writes are found from counters that only commands raise. A call that is interrupted and begun anew therefore costs the
 * same as one that runs through.
 */
import { NitroError, latin1 } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { answerLength } from '../format/answer-codec.ts'
import type { Answer } from '../format/answer-codec.ts'
import { builtins } from '../format/command.ts'
import type { CommandHeader } from '../format/command.ts'
import { errorResult } from '../format/result.ts'
import { basePrice, mayOverdraw, prices } from '../fuel/prices.ts'
import type { State } from '../keys/state.ts'
import type { Trust } from '../trust/trust.ts'
import type { MachineParts } from './parts.ts'

/** It has no `reason`, because clients of all releases take `Overloaded` with a reason as final. */
export const noFuel = errorResult(new NitroError('Overloaded', '', { details: { resource: 'fuel' } }))

/** What the commands of a member have cost since this machine was loaded. Not replicated. */
export interface Spending {
  /** The commands that were not refused, and their fuel. */
  commands: number
  fuel: number
  refused: number
}

export class Billing {
  private readonly parts: MachineParts
  private readonly auth: Auth
  private readonly trust: Trust
  private readonly spending = new Map<number, Spending>()
  /** What the running command draws on; undefined if it is free. */
  private account: 'used' | 'overdraft' | undefined

  constructor(parts: MachineParts, auth: Auth, trust: Trust) {
    this.parts = parts
    this.auth = auth
    this.trust = trust
  }

  spendingOf(member: number): Spending {
    let spending = this.spending.get(member)
    if (spending === undefined) {
      spending = { commands: 0, fuel: 0, refused: 0 }
      this.spending.set(member, spending)
    }
    return spending
  }

  /** Call it after the entry's expiries, which nobody pays for. */
  startEntry(maker: number, elapsedMs: number): void {
    const { buckets, makers, meter, sessions, signedSessions } = this.parts
    makers.startEntry(maker)
    buckets.refill(elapsedMs)
    if (meter.paid.size > 0) meter.paid.clear()
    sessions.usesBeforeEntry = sessions.uses
    signedSessions.startEntry()
    this.takeWork()
  }

  /**
   * Returns the answer to a command that must not run. Otherwise {@link settle} must follow. `asked` is the program that a
   * verified read asks.
   */
  admit(entry: Uint8Array, header: CommandHeader, commandBytes: number, asked = ''): Uint8Array | undefined {
    const { buckets, makers, meter } = this.parts
    if (makers.refusal !== undefined) return makers.refusal
    const { rate } = buckets
    this.account = undefined
    if (rate === 0 || !(buckets.limitsAll || this.isForModules(entry, header) || this.parts.modules.has(asked)))
      return undefined
    const bucket = buckets.current
    if (bucket.used < rate) this.account = 'used'
    else if (mayOverdraw(header) && bucket.overdraft < buckets.overdraftMax) this.account = 'overdraft'
    else {
      // Refusals add a second of debt at most, so that a member recovers soon after its flood has ended.
      if (bucket.used < 2 * rate) bucket.used += basePrice(commandBytes)
      this.spendingOf(makers.current).refused++
      return noFuel
    }
    meter.isOn = true
    meter.limit = rate
    return undefined
  }

  /** Charges a command that was admitted. */
  settle(commandBytes: number, answer: Answer, surcharge = 0): void {
    const { buckets, makers, meter } = this.parts
    const { account } = this
    const fuel = basePrice(commandBytes) + surcharge + meter.used + this.takeWork() + prices.byte * answerLength(answer)
    meter.isOn = false
    meter.used = 0
    if (account === undefined) return
    buckets.current[account] += fuel
    const spending = this.spendingOf(makers.current)
    spending.commands++
    spending.fuel += fuel
  }

  private isForModules(entry: Uint8Array, { program, nameAt, nameEnd }: CommandHeader): boolean {
    return program === builtins.modules || (program === 0 && this.parts.modules.has(latin1(entry, nameAt, nameEnd)))
  }

  /** Returns the fuel of the writes and of the calls of modules since the last time. */
  private takeWork(): number {
    const { documents, modules, sessions, signedSessions, state } = this.parts
    const { auth, trust } = this
    const bytes = auth.writtenBytes + trust.writtenBytes + sessions.rewrittenBytes + signedSessions.rewrittenBytes
    const fuel = prices.byte * bytes + modules.fuelOfCalls
    auth.writtenBytes = 0
    trust.writtenBytes = 0
    sessions.rewrittenBytes = 0
    signedSessions.rewrittenBytes = 0
    modules.fuelOfCalls = 0
    return fuel + takeWrites(state) + takeWrites(documents.state)
  }
}

function takeWrites(state: State | undefined): number {
  if (state === undefined) return 0
  const fuel = prices.writtenRecord * state.writtenRecords + prices.byte * state.writtenBytes
  state.writtenRecords = 0
  state.writtenBytes = 0
  return fuel
}
