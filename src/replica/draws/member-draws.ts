/**
 * The group's lazy entry point to draws (the random beacon). It opens the `sharing` port, which loads the elliptic
 * curve code, only when the cluster first uses draws.
 */
import { NitroError, asNitroError, messageOf } from '../../../base/index.ts'
import { decodeResult } from '../../../execution/index.ts'
import type { DrawsStatus } from '../../api/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { BuiltinHooks, Query } from '../commands/hooks.ts'
import { Drawing } from './index.ts'
import type { DrawsOptions } from './options.ts'
import { checkStatement } from './statements.ts'

export class MemberDraws implements BuiltinHooks {
  private readonly options: DrawsOptions
  private loading: Promise<Drawing> | undefined
  private drawing: Drawing | undefined

  constructor(options: DrawsOptions) {
    this.options = options
  }

  private get isBegun(): boolean {
    return this.options.standing.machine?.draws.isBegun === true
  }

  private loaded(): Promise<Drawing> {
    return (this.loading ??= this.load())
  }

  private async load(): Promise<Drawing> {
    const { ports } = this.options
    try {
      if (ports.sharing === undefined)
        throw new NitroError('Unavailable', 'this node has no sharing port, which draws need')
      const drawing = new Drawing(this.options, await ports.sharing())
      this.drawing = drawing
      drawing.tick()
      return drawing
    } catch (error) {
      ports.logger.warn({ reason: messageOf(error) }, 'this node takes no part in draws')
      throw error
    }
  }

  /** To be called once a tick. */
  tick(): void {
    if (this.drawing !== undefined) this.drawing.tick()
    else if (this.loading === undefined && this.isBegun) this.loaded().catch(() => undefined)
  }

  /** To be called after each entry. */
  applied(): void {
    this.drawing?.applied()
  }

  /**
   * Handles a peer's message. Throws `MalformedFrame`. A message that arrives before the port is open is dropped, and
   * its sender retries.
   */
  message(from: number, payload: Uint8Array): void {
    this.drawing?.message(from, payload)
  }

  checkCommand(method: number, args: Uint8Array): void {
    const { home, peers, standing } = this.options
    const hasSigned = (id: number, text: Uint8Array, signature: Uint8Array): boolean =>
      home.hasSigned(peers.nameOf(id), text, signature)
    checkStatement({ cluster: standing.configuration.clusterId, leaderId: standing.leaderId, hasSigned }, method, args)
  }

  /** Holds the query until the state has its result. */
  interceptAnswer({ method, args, timeoutMs }: Query, owner: CommandOwner): CommandOwner {
    const startedMs = this.options.ports.clock.monotonicMs()
    const name = method === 'value' ? Uint8Array.from(args) : undefined
    const completed = (tag: number, bytes: Uint8Array): void => {
      const result = decodeResult(bytes)
      if (!result.ok) return owner.failed(tag, result.error)
      this.loaded()
        .then((drawing) => drawing.answer(name, startedMs, timeoutMs))
        .then(
          (answer) => owner.completed(tag, answer),
          (error: unknown) => owner.failed(tag, asNitroError(error)),
        )
    }
    return { completed, failed: (tag, error) => owner.failed(tag, error) }
  }

  /**
   * On the leader: runs a change that removes a member, and preserves the key. Throws `UnsafeMembershipChange` if the
   * key would be lost.
   */
  async without<T>(member: number | undefined, change: () => Promise<T>): Promise<T> {
    return member === undefined || !this.isBegun ? change() : (await this.loaded()).without(member, change)
  }

  /** Makes a new key, as the leader. Throws `Unavailable`, `NotLeader`. */
  async renew(): Promise<void> {
    return (await this.loaded()).renew()
  }

  /** Undefined until the cluster has used draws. */
  status(): DrawsStatus | undefined {
    return this.drawing?.status()
  }

  /** To be called when the member has halted. Resolves when nothing is written any more. A member that was removed erases its share. */
  async stop(isRemoved: boolean): Promise<void> {
    const drawing = await this.loading?.catch(() => undefined)
    await drawing?.stop(isRemoved)
  }
}
