/** Checks the options of a node in a worker thread, and selects those that are copied to it. */
import { workerData } from 'node:worker_threads'
import { NitroError, messageOf } from '../../../base/index.ts'
import { checkOptions, optionNames } from '../options.ts'
import type { NodeOptions, ThreadNodeOptions } from '../options.ts'
import type { WorkerData } from './protocol.ts'

/** Throws `InvalidArgument`. */
export function workerOptions(
  given: NodeOptions | ThreadNodeOptions,
): Pick<WorkerData, 'options' | 'programsModule' | 'forwards'> {
  if ((workerData as Partial<WorkerData> | null)?.isNitroStateNode === true) {
    throw invalid(
      "thread: a module that the node's thread loads must not open a node; give the programs a module of their own",
    )
  }
  const { programs, logger, metrics, print } = given
  const options: Record<string, unknown> = {}
  // Inherited options count too, as they do without a thread: a lost `dataDir` would leave the node in memory.
  for (const name of optionNames) options[name] = Reflect.get(given, name)
  for (const name of ['programs', 'logger', 'metrics', 'print', 'thread']) options[name] = undefined
  checkOptions({ ...given, ...options, programs: undefined })
  for (const name of ['http', 'http2', 'webSocket', 'ports']) {
    if (options[name] !== undefined)
      throw invalid(`${name} cannot be used with thread, because functions cannot cross threads: leave one of them out`)
  }
  const ship = typeof given.backup?.ship === 'function'
  const fetch = typeof given.backup?.fetch === 'function'
  const list = typeof given.backup?.list === 'function'
  if (ship || fetch || list)
    options['backup'] = {
      ...given.backup,
      ...(ship && { ship: undefined }),
      ...(fetch && { fetch: undefined }),
      ...(list && { list: undefined }),
    }
  for (const [name, value] of Object.entries(options)) {
    try {
      structuredClone(value)
    } catch (error) {
      throw invalid(`${name}: with thread, it must be plain data: ${messageOf(error)}`)
    }
  }
  const forwards = { logger: Boolean(logger), metrics: Boolean(metrics), print: Boolean(print), ship, fetch, list }
  return { options, programsModule: moduleOf(programs), forwards }
}

function moduleOf(programs: unknown): string | undefined {
  if (programs === undefined || typeof programs === 'string') return programs
  if (programs instanceof URL && programs.protocol === 'file:') return programs.href
  if (Array.isArray(programs) && programs.length === 0) return undefined
  throw invalid(
    'programs: functions cannot cross threads, so with thread give the file whose default export is the array of ' +
      "programs, such as new URL('./programs.js', import.meta.url)",
  )
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
