/**
 * Joins the lifecycle hooks of Nest with `handleShutdown`.
 *
 * At a signal, Nest either does nothing, or with `enableShutdownHooks` destroys its providers while requests still use them. So one of our
 * hooks comes before all others, and holds Nest back until the requests have ended. Another comes after all others, and only then does
 * the node close. If Nest has not begun to close by itself, its hooks are started from here.
 */
import type { OnApplicationShutdown, OnModuleDestroy, OnModuleInit } from '@nestjs/common'
import type { ModulesContainer } from '@nestjs/core'
import { messageOf } from '../../base/index.ts'
import type { Client } from '../client/index.ts'
import type { Node } from '../node/index.ts'
import type { ProcessPort } from '../node/shutdown/process.ts'
import { handleShutdownOf } from '../node/shutdown/shutdown.ts'
import { nextTurn } from '../waiting/index.ts'
import { catchHookErrors } from './failing-hooks.ts'
import { openOrConnect } from './options.ts'
import type { NitroStateOptions } from './options.ts'

/** The two ends of the order in which Nest calls the hooks of modules. Which of them comes first depends on its version. */
export type End = 'nearest' | 'farthest'

/** What a step returns if it must not go on, because `handleShutdown` is about to end the process. */
const untilExit = (): Promise<never> => new Promise(() => {})

export class Lifecycle {
  /** Undefined in a testing module, which leaves the process alone. */
  private readonly host: ProcessPort | undefined
  private readonly modules: ModulesContainer
  private readonly runShutdownHooks: (signal: string | undefined) => Promise<void>
  private readonly destroyed = new Set<End>()
  private readonly shutDown = new Set<End>()
  private readonly requestsEnded = Promise.withResolvers<void>()
  private readonly hooksEnded = Promise.withResolvers<void>()
  /** Undefined if a test has overridden the provider. */
  private cluster: Node | Client | undefined
  private signal: string | undefined
  private hasInitBegun = false

  constructor(
    host: ProcessPort | undefined,
    modules: ModulesContainer,
    runShutdownHooks: (signal: string | undefined) => Promise<void>,
  ) {
    this.host = host
    this.modules = modules
    this.runShutdownHooks = runShutdownHooks
  }

  async open(options: NitroStateOptions): Promise<Node | Client> {
    const cluster = (this.cluster = await openOrConnect(options))
    try {
      if (this.host) this.handleSignals(this.host, cluster, options.drainMs)
      if ('ready' in cluster) await cluster.ready()
    } catch (error) {
      // Nest answers a provider's error by ending the process, which would cut the handover short.
      if (this.signal !== undefined) return untilExit()
      await cluster.close()
      throw error
    }
    return this.signal === undefined ? cluster : untilExit()
  }

  hooksAt(end: End): OnModuleInit & OnModuleDestroy & OnApplicationShutdown {
    return {
      onModuleInit: () => void (this.hasInitBegun = true),
      onModuleDestroy: () => this.beforeHooks(end),
      onApplicationShutdown: () => this.afterHooks(end),
    }
  }

  private handleSignals(host: ProcessPort, cluster: Node | Client, drainMs: number | undefined): void {
    const onSignal: ProcessPort['onSignal'] = (listener) =>
      host.onSignal((signal) => {
        this.signal ??= signal
        listener(signal)
      })
    const beforeClose = async (): Promise<void> => {
      // Nest's own listener for the signal reaches the first hook within this turn.
      await nextTurn(host.scheduler)
      const errors: unknown[] = []
      catchHookErrors(this.modules, (error) => errors.push(error))
      this.requestsEnded.resolve()
      if (this.destroyed.size > 0) await this.hooksEnded.promise
      else if (this.hasInitBegun) await Promise.race([this.runShutdownHooks(this.signal), this.hooksEnded.promise])
      if (errors.length > 0) throw new AggregateError(errors, errors.map(messageOf).join('; '))
    }
    handleShutdownOf({ ...host, onSignal }, cluster, { drainMs, beforeClose })
  }

  private async beforeHooks(end: End): Promise<void> {
    const isRepeated = this.destroyed.has(end)
    this.destroyed.add(end)
    if (this.signal === undefined) return
    // The application may call `app.close()` in a listener of its own, and the hooks must not run twice.
    await (isRepeated ? untilExit() : this.requestsEnded.promise)
  }

  private async afterHooks(end: End): Promise<void> {
    if (this.shutDown.add(end).size < 2) return
    this.hooksEnded.resolve()
    // After this hook, Nest would end the process itself.
    await (this.signal === undefined ? this.cluster?.close() : untilExit())
  }
}
