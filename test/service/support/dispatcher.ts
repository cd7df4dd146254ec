/** Test fixture: an app's call dispatcher and its handlers, in virtual time. */
import { silentLogger } from '../../../base/index.ts'
import type { Logger, LogFields } from '../../../base/index.ts'
import { createDispatcher } from '../../../src/platform/service/serve/create-dispatcher.ts'
import type { Dispatcher, DispatcherOptions } from '../../../src/platform/service/serve/dispatcher.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import { Trace } from '../../../src/testing/runtime/trace.ts'
import { VirtualTime } from '../../../src/testing/runtime/virtual-time.ts'
import type { Answer, FakeCall } from './fake-inbound-call.ts'
import { FakeInboundCall } from './fake-inbound-call.ts'

export interface LogLine extends LogFields {
  readonly level: string
  readonly message: string
}

export interface World {
  readonly serving: Dispatcher
  readonly time: VirtualTime
  readonly log: LogLine[]
  /** Makes a call without waiting for its end. */
  begin(service: string, endpoint: string, call?: FakeCall): FakeInboundCall
  call(service: string, endpoint: string, call?: FakeCall): Promise<Answer>
}

export function newWorld(options: Partial<DispatcherOptions> = {}): World {
  const time = new VirtualTime(new SeededRandom(1), new Trace())
  const { clock, scheduler } = new VirtualProcess('app', time).begin()
  const log: LogLine[] = []
  const write =
    (level: string) =>
    (fields: LogFields, message: string): void =>
      void log.push({ ...fields, level, message })
  const logger: Logger = { ...silentLogger, debug: write('debug'), warn: write('warn'), error: write('error') }
  const serving = createDispatcher({
    clock,
    scheduler,
    limits: { callsMax: 1000, messageBytesMax: 4 * 1024 * 1024, creditBytes: 256 * 1024 },
    timeoutMs: 10_000,
    version: '1.2.3',
    codecs: [],
    authorizer: { admit: ({ token }) => token },
    interceptors: [],
    logger,
    metrics: undefined,
    ...options,
  })
  const begin = (service: string, endpoint: string, call?: FakeCall): FakeInboundCall => {
    const arrival = new FakeInboundCall(service, endpoint, call)
    serving.take(arrival)
    return arrival
  }
  return { serving, time, log, begin, call: (service, endpoint, call) => begin(service, endpoint, call).answer }
}
