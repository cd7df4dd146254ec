/**
 * One user's login on a shared client (the gateway's connection). It is an engine whose requests run with that user's
 * permissions.
 */
import { Fields, NitroError, asNitroError } from '../../../base/index.ts'
import type { Engine, ReadOptions, RequestOptions, UpdateLog } from '../../api/index.ts'
import { EngineUpdates } from '../../store/updates.ts'
import type { Connection } from '../connection.ts'
import { loginAttemptsMax, retryWithNewLogin } from '../login/retry.ts'
import type { RequestKind } from '../login/retry.ts'
import type { SharedChannel, ChannelLogin } from './channel.ts'

/** A token or, for the gateway, a user name. Without either, the login is anonymous. */
export type Proof = { readonly token?: string | undefined } | { readonly as: string }

export class SharedLogin implements ChannelLogin, Engine {
  user = ''
  authRevision = 0
  acceptedOn: Connection | undefined
  endedWith: NitroError | undefined
  readonly number: number
  private readonly channel: SharedChannel
  private readonly proof: Proof
  private readonly ended: (error: NitroError) => void
  private validating: Promise<void> | undefined
  /** A lagging node must not accept the login at an auth revision older than this. */
  private minAuthRevision = 0

  constructor(channel: SharedChannel, number: number, proof: Proof, ended: (error: NitroError) => void) {
    this.channel = channel
    this.number = number
    this.proof = proof
    this.ended = ended
  }

  /** Asks the node to validate the login again. If that fails, the login is closed. */
  validate(): Promise<void> {
    if (this.validating !== undefined) return this.validating
    const entered = this.acceptedOn === undefined ? this.channel.newcomers.run('', () => this.enter()) : this.enter()
    this.validating = entered.catch((error: unknown) => {
      this.close(error)
      // An `auth.enter` attempt may have been sent after the login was closed.
      this.channel.notify('auth.leave', { login: this.number })
      throw this.endedWith
    })
    return this.validating
  }

  private async enter(): Promise<void> {
    const { calls, connector, accepted: taken, ports } = this.channel
    while (this.endedWith === undefined) {
      const connection = connector.current
      const answer = await calls.read('auth.enter', {
        ...this.proof,
        login: this.number,
        atLeast: this.minAuthRevision,
      })
      if (this.endedWith !== undefined || connection === undefined || connection !== connector.current) continue
      if (!taken.has(this) && taken.size >= ports.loginsMax)
        throw new NitroError('Overloaded', `there are ${taken.size} logins already`)
      taken.add(this)
      const fields = new Fields(answer, "the node's answer")
      if (fields.text('user') !== this.user) this.channel.forget(this)
      this.user = fields.text('user')
      this.authRevision = fields.count('authRevision')
      this.minAuthRevision = Math.max(this.minAuthRevision, this.authRevision)
      this.acceptedOn = connection
      this.validating = undefined
      return
    }
    throw this.endedWith
  }

  command(program: string, method: string, args: Uint8Array, options?: RequestOptions): Promise<Uint8Array> {
    return this.request('change', () => this.channel.command(this, program, method, args, options))
  }

  query(program: string, method: string, args: Uint8Array, options?: ReadOptions): Promise<Uint8Array> {
    return this.request('read', () => this.channel.read(this, program, method, args, options))
  }

  /** The caller must close the watch when the login ends. */
  watch(...[request, listener]: Parameters<Engine['watch']>): ReturnType<Engine['watch']> {
    return this.channel.watches.watch({ caller: this, ...request }, listener)
  }

  /** As `store.updates`. */
  updates(key: string): UpdateLog & Pick<EngineUpdates, 'sizes' | 'appendMeasured' | 'deletedWriters'> {
    return new EngineUpdates(this, key)
  }

  /** Runs a request. If it is rejected because users or roles have changed, validates the login again and retries. */
  private async request(kind: RequestKind, run: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const { clock, defaultTimeoutMs } = this.channel.ports
    let untilMs: number | undefined
    const logIn = async (refusal: NitroError, attempt: number): Promise<void> => {
      const isHopeless = attempt >= loginAttemptsMax || (attempt > 1 && this.user === '')
      if (refusal.code !== 'AuthOldRevision' && isHopeless) throw refusal
      untilMs ??= clock.monotonicMs() + defaultTimeoutMs
      if (clock.monotonicMs() > untilMs) throw new NitroError('Unavailable', 'users or roles change without a pause')
      this.minAuthRevision = Math.max(this.minAuthRevision, Number(refusal.details['authRevision']) || 1)
      await this.validate()
      if (this.endedWith !== undefined) throw this.endedWith
    }
    if (this.acceptedOn === undefined) await this.validate()
    if (this.endedWith !== undefined) throw this.endedWith
    return run().catch((failure: unknown) => retryWithNewLogin(kind, failure, logIn, run))
  }

  close(reason: unknown = new NitroError('Closed', 'the login was closed')): void {
    if (this.endedWith !== undefined) return
    this.channel.forget(this)
    this.channel.accepted.delete(this)
    this.endedWith = asNitroError(reason)
    this.channel.notify('auth.leave', { login: this.number })
    this.ended(this.endedWith)
  }
}
