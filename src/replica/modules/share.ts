/**
 * The share of a member's time that deployed programs get: half, and an eighth while other commands come.
 *
 * What a call takes beyond a plain command is a debt of its program, and the programs in debt pay off at equal parts of the share. The
 * leader lets only so many calls of a program into the log as fit into `burstMs` beside its debt, by what its last calls took; every member
 * does the same with queries. The others wait here until the debt is paid, so that they go on in batches; after a second
 * they get `Overloaded`.
 */
import { NitroError } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { moduleLimits } from '../../../execution/index.ts'
import type { ModulesOptions, Waiter } from './options.ts'
import type { Tally } from './tally.ts'
import { stopping } from './workshop.ts'

const shares = { alone: 1 / 2, inCompany: 1 / 8 } as const
/** For so long after another command, programs have company. */
const companyMs = 500
/** What a small transaction takes, too. Little fuel is enough to be free, or a counter would be held back while its code is cold. */
const free = { ms: 0.01, fuel: 8_000, bytes: 4096 } as const
/** A measured time counts only within what its fuel can take: the process may have been interrupted, or the clock may be virtual. */
const msPerFuel = { least: 0.1e-6, most: 20e-6 } as const
/** A crash takes hardly any fuel, but an exception of the engine on each member. */
const crashMs = 2
const crashes: ReadonlySet<string | undefined> = new Set(['Trap', 'TooDeep', 'OutOfBounds'])
/** What a call writes takes more time later, on the way to the disk: for its keys so many times that of the call, and for its bytes. */
const later = { times: 2, msPerByte: 25e-6 } as const
const burstMs = 10
/** Calls that this member has not let in add nothing to a higher debt: it may be slower than the leader, or catch up on hours of them. */
const foreignDebtMs = 50
/** With each cheaper call, the estimate falls to this part. */
const decay = 0.9
const waitMsMax = 1_000
const waitingMax = 10_000
/** Queries run for this long in one turn. */
const sliceMs = 5

type Kind = 'calls' | 'queries'

class Account {
  debtMs = 0
  /** What a call is expected to add to the debt, and its fuel. Until one has run, calls go one at a time. */
  costMs = Infinity
  fuel = 0
  /** Calls that were let into the log and have not come out yet, and about when the first went in or the last came out. */
  underWay = 0
  movedMs = 0
  /** Whether the call that came out last was one of those. */
  isOwn = false
  readonly waiting: Record<Kind, (Waiter & { readonly untilMs: number })[]> = { calls: [], queries: [] }

  get takesCall(): boolean {
    const count = this.underWay + 1
    if (count === 1) return this.debtMs < burstMs
    return this.debtMs + count * this.costMs <= burstMs && count * this.fuel <= moduleLimits.entryFuel
  }

  get isWaitedFor(): boolean {
    return this.waiting.calls.length + this.waiting.queries.length > 0
  }
}

export class Share {
  private readonly options: Pick<ModulesOptions, 'ports' | 'standing'>
  private readonly accounts = new Map<string, Account>()
  private readonly tally: Pick<Tally, 'refused' | 'waits'>
  private paidMs: number
  private companyUntilMs = 0
  private timer: Timer | undefined
  private isPlanned = false
  /** What queries have taken since the last turn of {@link serve}. */
  private queriesMs = 0

  constructor(options: Pick<ModulesOptions, 'ports' | 'standing'>, tally: Pick<Tally, 'refused' | 'waits'>) {
    this.options = options
    this.tally = tally
    this.paidMs = this.nowMs
  }

  private get nowMs(): number {
    return this.options.ports.clock.monotonicMs()
  }

  private accountOf(name: string): Account {
    let account = this.accounts.get(name)
    if (account === undefined) {
      account = new Account()
      this.accounts.set(name, account)
    }
    return account
  }

  /** Whether a call may go into the log at once; it is counted as under way then. */
  passes(name: string): boolean {
    const account = this.accountOf(name)
    return !account.isWaitedFor && this.letsIn(account)
  }

  private letsIn(account: Account): boolean {
    if (!account.takesCall) return false
    if (account.underWay++ === 0) account.movedMs = this.nowMs
    return true
  }

  /** Runs a query at once if it may. */
  query(name: string, waiter: Waiter): void {
    const account = this.accountOf(name)
    if (!account.isWaitedFor && this.takesQuery(account)) waiter.run()
    else this.queue(name, 'queries', waiter)
  }

  private takesQuery({ debtMs }: Account): boolean {
    const { machine } = this.options.standing
    return debtMs < burstMs && this.queriesMs < sliceMs && machine?.modules.lateFor(machine.logTime) !== true
  }

  queue(name: string, kind: Kind, waiter: Waiter): void {
    if (this.options.standing.halted) return waiter.fail(stopping())
    const waiting = this.accountOf(name).waiting[kind]
    if (waiting.length >= waitingMax) return this.refuse(name, waiter)
    this.tally.waits(name)
    waiting.push({ ...waiter, untilMs: this.nowMs + waitMsMax })
    this.wake()
  }

  private refuse(name: string, waiter: Waiter): void {
    this.tally.refused(name)
    const details = { program: name }
    waiter.fail(new NitroError('Overloaded', `${name} has used up its share of time`, { details }))
  }

  /** A call has come out of the log. */
  seen(name: string): void {
    const account = this.accountOf(name)
    account.isOwn = account.underWay > 0
    if (account.isOwn) account.underWay--
    account.movedMs = this.paidMs
    if (account.isWaitedFor) this.wake()
  }

  /** Commands of others have been applied. */
  inCompany(): void {
    this.companyUntilMs = this.nowMs + companyMs
  }

  /** A call or a query has run, and written so many bytes. */
  spent(
    name: string,
    tookMs: number,
    fuel: number,
    bytes: number,
    failure: string | undefined,
    isQuery: boolean,
  ): void {
    const account = this.accountOf(name)
    const countedMs = Math.max(tookMs, fuel * msPerFuel.least)
    const beyondMs = Math.max(0, Math.min(countedMs - free.ms, (fuel - free.fuel) * msPerFuel.most))
    const laterMs = bytes > free.bytes ? later.times * beyondMs + (bytes - free.bytes) * later.msPerByte : 0
    const costMs = beyondMs + laterMs + (crashes.has(failure) ? crashMs : 0)
    if (isQuery || account.isOwn || account.debtMs < foreignDebtMs) account.debtMs += costMs
    if (isQuery) this.queriesMs += countedMs
    else {
      account.costMs = account.costMs === Infinity ? costMs : Math.max(costMs, decay * account.costMs)
      account.fuel = Math.max(fuel, decay * account.fuel)
    }
  }

  /** Gives the part of the share that each program in debt has. */
  private payOff(): number {
    const { nowMs } = this
    const debtors = [...this.accounts.values()].filter(({ debtMs }) => debtMs > 0)
    const part = (nowMs < this.companyUntilMs ? shares.inCompany : shares.alone) / Math.max(1, debtors.length)
    for (const account of debtors) account.debtMs = Math.max(0, account.debtMs - part * (nowMs - this.paidMs))
    this.paidMs = nowMs
    return part
  }

  /** Serves those who wait, at the end of the turn. */
  wake(): void {
    if (this.isPlanned) return
    this.isPlanned = true
    this.options.ports.scheduler.endOfTurn(() => {
      this.isPlanned = false
      this.serve()
    })
  }

  private serve(): void {
    const part = this.payOff()
    this.queriesMs = 0
    let inMs = Infinity
    for (const [name, account] of [...this.accounts]) {
      if (!account.isWaitedFor) continue
      const hadRoom = this.queriesMs < sliceMs
      this.release(name, account)
      if (account.isWaitedFor && account.debtMs > 0) inMs = Math.min(inMs, account.debtMs / part)
      // Who has used up the slice is the last in the next turn.
      if (hadRoom && this.queriesMs >= sliceMs && this.accounts.delete(name)) this.accounts.set(name, account)
    }
    if (this.queriesMs >= sliceMs) this.wake()
    this.timer?.cancel()
    this.timer = inMs === Infinity ? undefined : this.options.ports.scheduler.after(1 + inMs, () => this.serve())
  }

  /** Calls come first: they make no debt until they have run, so queries still get their turn. */
  private release(name: string, account: Account): void {
    const { nowMs } = this
    const isPaid = account.debtMs === 0
    for (const kind of ['calls', 'queries'] as const) {
      const waiting = account.waiting[kind]
      let served = 0
      for (const waiter of waiting) {
        if (waiter.untilMs <= nowMs) this.refuse(name, waiter)
        else if (isPaid && (kind === 'calls' ? this.letsIn(account) : this.takesQuery(account))) waiter.run()
        else break
        served++
      }
      waiting.splice(0, served)
    }
  }

  /** Once a tick. Calls that a change of leader has dropped never come out of the log, so they are forgotten after a while. */
  tick(): void {
    const { machine, isLeader } = this.options.standing
    const { nowMs } = this
    for (const [name, account] of this.accounts) {
      if (!isLeader || nowMs - account.movedMs > waitMsMax) account.underWay = 0
      if (!account.isWaitedFor && machine?.modules.has(name) === false) this.accounts.delete(name)
    }
    this.serve()
  }

  stop(): void {
    this.timer?.cancel()
    for (const { waiting } of this.accounts.values()) {
      for (const waiter of [...waiting.calls.splice(0), ...waiting.queries.splice(0)]) waiter.fail(stopping())
    }
  }
}
