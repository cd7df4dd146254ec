/**
 * Orders the calls that an app makes while it starts. A call to one of its own services waits until the `start` hooks
 * have run and the app has registered. No other call waits for the hooks, since a hook may be waiting for it.
 */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { App, Plugin } from './api.ts'

export class Startup {
  private readonly ownServices = Promise.withResolvers<readonly string[]>()
  private readonly registration = Promise.withResolvers<void>()
  private isInHook = false
  /** An own service for which a call waits. */
  private awaited: string | undefined

  /** Resolves when a service may be looked up; without a name, when all may be listed. */
  async before(service: string | undefined): Promise<void> {
    if (service === undefined ? this.isInHook : !(await this.ownServices.promise).includes(service)) return
    this.awaited ??= service
    await this.registration.promise
  }

  async runStartHooks(app: App, plugins: readonly Plugin[], ownServices: readonly string[]): Promise<void> {
    this.ownServices.resolve(ownServices)
    this.isInHook = true
    try {
      for (const { start } of plugins) await start?.(app)
    } catch (error) {
      if (this.awaited === undefined || !isNitroError(error, 'Unavailable')) throw error
      const message = `${error.message}; this app serves ${this.awaited}, so a plugin can call it in ready, but not in start`
      throw new NitroError('Unavailable', message, { executed: error.executed, cause: error })
    } finally {
      this.isInHook = false
    }
  }

  registered(): void {
    this.registration.resolve()
  }
}
