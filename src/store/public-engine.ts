/** The engine that an application gets. The one beneath keeps arguments for retries, and shares events among watches. */
import { briefCopy, captureContext, copyData, isBytes } from '../../base/index.ts'
import type { Logger } from '../../base/index.ts'
import type { DecodedRevision } from '../../execution/index.ts'
import type { Engine, WatchDelivery, WatchListener } from '../api/index.ts'
import { Reporter } from '../waiting/index.ts'

/** A listener of the product itself, which changes no event and so needs no copies. */
export interface SharingListener extends WatchListener {
  readonly sharesEvents: true
}

export function publicEngine(engine: Engine, logger: Logger | undefined): Engine {
  // The engine refuses arguments that are not bytes.
  const own = (args: Uint8Array): Uint8Array => (isBytes(args) ? briefCopy(args) : args)
  return {
    command: (program, method, args, options) => engine.command(program, method, own(args), options),
    query: (program, method, args, options) => engine.query(program, method, own(args), options),
    watch: (request, listener) =>
      engine.watch(copyData(request), 'sharesEvents' in listener ? listener : guarded(listener, new Reporter(logger))),
  }
}

function guarded(listener: WatchListener, reporter: Reporter): WatchListener {
  const inContext = captureContext()
  const call = (callback: () => unknown): void =>
    reporter.call(() => inContext(callback), 'the listener of a watch has failed')
  return {
    opened: (revision) => call(() => listener.opened(revision)),
    delivered: (delivery) => call(() => listener.delivered(copyDelivery(delivery))),
    progress: (revision) => call(() => listener.progress(revision)),
    ended: (error) => call(() => listener.ended(error)),
  }
}

function copyDelivery(delivery: WatchDelivery): WatchDelivery {
  let copy: readonly DecodedRevision[] | undefined
  return { sizeBytes: delivery.sizeBytes, revisions: () => (copy ??= copyData(delivery.revisions())) }
}
