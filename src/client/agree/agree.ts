/**
 * Implements `connect({ agree: true })`: the client accepts only answers that a Byzantine member cannot have forged.
 *
 * At most f members are faulty, so an answer given by f + 1 of them is correct; with four members, two must match. Each
 * command is sent to f + 1 members with the same session and sequence number, so the state machine executes it once and
 * returns the same result to all. Key reads are sent the same way, as transactions, because members would otherwise
 * read at different revisions. Other reads are compared, and retried if the answers differ because the data is
 * changing.
 */
import {
  ByteReader,
  ByteWriter,
  NitroError,
  capabilities,
  equalBytes,
  faultyOf,
  isNitroError,
} from '../../../base/index.ts'
import { checkCommand, decodeRangeArgs, encodeRangeArgs, encodeTxnArgs } from '../../../execution/codec.ts'
import type { Consistency, Engine } from '../../api/index.ts'
import type { StoreEngine } from '../../store/index.ts'
import { CommandSession, QueryRetrier, needsNewestState } from '../../wire/index.ts'
import type { CommandChannel, CommandOwner, QueryChannel } from '../../wire/index.ts'
import { agreedError, areEqualOrBothOk, comparisonFor } from './comparisons.ts'
import { Connector } from '../connector.ts'
import { shuffled } from '../dialing.ts'
import { ClientLogin } from '../login/login.ts'
import { MemberLogins } from './logins.ts'
import type { ClientSettings } from '../options.ts'
import { Poll } from './poll.ts'
import type { PollRequest } from './poll.ts'

/** A smaller cluster cannot tolerate a Byzantine member. */
const membersMin = 4

export class Agreement implements CommandChannel, QueryChannel {
  private readonly settings: ClientSettings
  private readonly commands: CommandSession
  private readonly queries: QueryRetrier
  /** The number of matching answers required: f + 1. */
  private readonly needed: number
  /** Members that were recently silent or disagreed come last. */
  private members: readonly Connector[]
  private readonly logins: MemberLogins
  private readonly refusedLogins = new Map<Connector, NitroError>()
  /** Called when another member has connected, or has refused the login. */
  private changed: () => void = () => undefined
  /** Ends the wait of {@link ready}. */
  private abandon: () => void = () => undefined

  /** Begins to connect to all members. Throws `InvalidArgument`. */
  constructor(settings: ClientSettings) {
    checkSettings(settings)
    const { endpoints, ports, timeoutMs } = settings
    this.settings = settings
    this.needed = faultyOf(endpoints.length) + 1
    const common = { ...ports, defaultTimeoutMs: timeoutMs, channel: this }
    this.logins = new MemberLogins(settings, this.needed)
    this.commands = new CommandSession({ ...common, caller: () => this.logins.principal })
    this.queries = new QueryRetrier(common)
    this.members = shuffled(endpoints, ports.random).map((endpoint) => this.connectorTo(endpoint))
    for (const member of this.members) void member.dial()
  }

  private connectorTo(endpoint: string): Connector {
    const { settings } = this
    const login = settings.credentials && new ClientLogin(settings, settings.credentials)
    const member: Connector = new Connector(
      // Answers are compared as bytes, so they must come without messages, which may differ between honest members.
      { ...settings, endpoints: [endpoint], followLeader: false, capabilities: [] },
      {
        up: () => {
          this.refusedLogins.delete(member)
          this.changed()
          this.commands.retryNow()
          this.queries.retryNow()
        },
        roundFailed: () => undefined,
        login: login && ((connection) => login.on(connection)),
        loginRefused: (error) => {
          this.refusedLogins.set(member, error)
          this.changed()
        },
      },
    )
    if (login !== undefined) this.logins.add(member, login)
    return member
  }

  /** Resolves when enough members can be asked. Throws `ProtocolMismatch` if they run Raft, their refusal of the login, `Unavailable`, or the signal's reason. */
  ready(): Promise<void> {
    const { connectTimeoutMs, ports, signal } = this.settings
    return new Promise((resolve, reject) => {
      const end = (settle: () => void): void => {
        timer.cancel()
        signal?.removeEventListener('abort', abort)
        this.changed = () => undefined
        settle()
      }
      const abort = (): void => end(() => reject(signal?.reason))
      const timer = ports.scheduler.after(connectTimeoutMs, () => end(() => reject(this.unavailable())))
      signal?.addEventListener('abort', abort)
      this.abandon = () => end(() => reject(new NitroError('Closed', 'the client was closed')))
      this.changed = () => {
        const all = this.members.flatMap(({ current }) => current?.session.remote ?? [])
        const able = all.filter((remote) => remote.capabilities?.includes(capabilities.bft) === true).length
        const refusal = agreedError([...this.refusedLogins.values()], this.needed)
        if (able >= this.needed) end(resolve)
        else if (refusal !== undefined) end(() => reject(refusal))
        else if (all.length - able >= this.needed) end(() => reject(onRaft()))
      }
      if (signal?.aborted === true) abort()
      else this.changed()
    })
  }

  private unavailable(): NitroError {
    const reasons = this.members.flatMap((member) =>
      member.current === undefined ? [member.unavailable().message] : [],
    )
    return new NitroError('Unavailable', `agree needs answers of ${this.needed} members; ${reasons.join('; ')}`)
  }

  submit(command: Uint8Array, done: CommandOwner, tag: number): void {
    const isSame = checkCommand(command).sessionAt < 0 ? areEqualOrBothOk : equalBytes
    this.poll({ ask: (member, owner, at) => member.submit(command, owner, at), isSame, done, tag })
  }

  query(
    program: string,
    method: string,
    args: Uint8Array,
    consistency: Consistency,
    timeoutMs: number,
    done: CommandOwner,
    tag: number,
  ): void {
    const ask: PollRequest['ask'] = (member, owner, at) =>
      member.query(program, method, args, consistency, timeoutMs, owner, at)
    this.poll({ ask, isSame: comparisonFor(program, method), done, tag })
  }

  private poll(question: Pick<PollRequest, 'ask' | 'isSame' | 'done' | 'tag'>): void {
    const { members, needed, settings } = this
    const doubt: PollRequest['doubt'] = (doubted) => {
      this.members = this.members.toSorted((a, b) => Number(a === doubted) - Number(b === doubted))
    }
    new Poll({ ...question, members, needed, doubt, scheduler: settings.ports.scheduler }).begin()
  }

  /**
   * Returns an engine that requires matching answers. Watches and `committed` reads are the exception: they go to
   * `single`.
   */
  over(single: Engine): Required<StoreEngine> {
    const { commands, logins, queries } = this
    const explained = (error: unknown): never => {
      throw this.explain(error)
    }
    return {
      watch: (request, listener) => single.watch(request, listener),
      command: (program, method, args, options) =>
        logins.request('change', options, (given) => commands.command(program, method, args, given)).catch(explained),
      commandAs: (program, method, args, options, read) =>
        logins
          .request('change', options, (given) => commands.commandAs(program, method, args, given, read))
          .catch(explained),
      query: async (program, method, args, options) => {
        if (!needsNewestState(options)) return single.query(program, method, args, options)
        if (program !== 'kv' || (method !== 'get' && method !== 'range'))
          return logins
            .request('read', options, (given) => queries.query(program, method, args, given))
            .catch(explained)
        const range = method === 'get' ? encodeRangeArgs({ start: args }) : args
        const answer = logins
          .request('read', options, (given) => commands.command('kv', 'txn', readingOnly(range), given))
          .then(rangeIn)
        return (method === 'get' ? answer.then(getOfRange) : answer).catch(explained)
      },
    }
  }

  private explain(error: unknown): unknown {
    if (!isNitroError(error, 'Timeout')) return error
    const { executed } = error
    const why = isNitroError(error.cause) ? `: ${error.cause.message}` : ''
    const message = `no answer that ${this.needed} members agree on came in time${why}`
    return new NitroError('Unavailable', message, { executed, cause: error })
  }

  async close(): Promise<void> {
    this.abandon()
    this.logins.close()
    this.commands.close()
    this.queries.close()
    await Promise.all(this.members.map((member) => member.close()))
  }
}

function checkSettings({ endpoints }: ClientSettings): void {
  if (endpoints.length < membersMin) {
    const message = `agree needs the addresses of all members in endpoints, at least ${membersMin}, not ${endpoints.length}`
    throw new NitroError('InvalidArgument', message)
  }
}

function onRaft(): NitroError {
  const message = 'agree is for BFT clusters, and this one runs Raft: leave out agree'
  return new NitroError('ProtocolMismatch', message)
}

/** The arguments of a transaction that only reads a range. */
function readingOnly(range: Uint8Array): Uint8Array {
  return encodeTxnArgs({
    conditions: [],
    success: [{ kind: 'range', request: decodeRangeArgs(range) }],
    failure: [],
  })
}

/**
 * Extracts the range result from the result of such a transaction. It is the blob after revision, success, count and
 * kind.
 */
function rangeIn(payload: Uint8Array): Uint8Array {
  const reader = new ByteReader(payload)
  reader.uint()
  reader.pass(3)
  return reader.blob()
}

/** Converts the result of a single-key range to the result of a get. */
function getOfRange(payload: Uint8Array): Uint8Array {
  const reader = new ByteReader(payload)
  const revision = reader.uint()
  reader.uint()
  reader.u8()
  const found = reader.uint()
  const writer = new ByteWriter(16 + reader.remaining)
  writer.uint(revision)
  writer.u8(found)
  writer.raw(reader.raw(reader.remaining))
  return writer.take()
}
