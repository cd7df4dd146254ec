/**
 * The runner's `logs` and `stats` endpoints, in the app `nitro/runner`. Both require read permission on the service's
 * {@link logsKey}.
 */
import { NitroError } from '../../../base/index.ts'
import type { Auth } from '../../api/index.ts'
import { many, type } from '../service/index.ts'
import type { Context, Many, Schema } from '../service/index.ts'
import type { RunningHost } from './host/host.ts'
import { isName } from './host/placements.ts'
import { logsDenied } from './state/queries.ts'
import type { InstanceStats, LogLine, LogsQuery } from './state/queries.ts'
import { logsKey } from './state/keys.ts'
import type { ServiceId } from './state/model.ts'
import type { SystemMachine } from './system/machine.ts'

/** Limits concurrent log readers, because each holds an open file and a buffer for every instance. */
const readersMax = 32
/** How long a log stream may continue before its permission is checked again. */
const allowedMs = 5_000

/** `logs` must be declared as streaming, because only streaming calls may last indefinitely. */
export const queryEndpoints: {
  readonly logs: { readonly output: Many<Schema<readonly LogLine[]>> }
  readonly stats: object
} = {
  logs: { output: many(type<readonly LogLine[]>()) },
  stats: {},
}

export interface QueryHandlerOptions {
  readonly auth: Pick<Auth, 'allows'>
  readonly host: Pick<RunningHost, 'stats'>
  readonly machine: Pick<SystemMachine, 'readLogs'>
  readonly monotonicMs: () => number
}

export interface QueryHandlers {
  readonly logs: (input: unknown, context: Context) => AsyncIterable<readonly LogLine[]>
  readonly stats: (input: unknown, context: Context) => Promise<readonly InstanceStats[]>
}

export function queryHandlers({ auth, host, machine, monotonicMs }: QueryHandlerOptions): QueryHandlers {
  let readers = 0
  const admit = async (service: ServiceId, { user = '', signal }: Context): Promise<number> => {
    if (await auth.allows(user, 'read', logsKey(service), { signal })) return monotonicMs() + allowedMs
    throw logsDenied(user, service)
  }
  return {
    async *logs(input, context) {
      const question = questionOf(input)
      let untilMs = await admit(question, context)
      if (readers >= readersMax)
        throw new NitroError('Overloaded', `this runner has ${readersMax} readers of logs already`)
      readers++
      try {
        for await (const lines of machine.readLogs(question, context.signal)) {
          if (monotonicMs() > untilMs) untilMs = await admit(question, context)
          yield lines
        }
      } finally {
        readers--
      }
    },
    async stats(input, context) {
      const service = serviceOf(input)
      await admit(service, context)
      return host.stats(service)
    },
  }
}

function wrong(member: string, what: string): NitroError {
  return new NitroError('InvalidArgument', `${member} must be ${what}`)
}

function serviceOf(input: unknown): ServiceId {
  const { namespace, name } = Object(input) as Record<string, unknown>
  if (typeof namespace !== 'string' || !isName(namespace)) throw wrong('namespace', 'the name of a namespace')
  if (typeof name !== 'string' || !isName(name)) throw wrong('name', 'the name of a service')
  return { namespace, name }
}

function questionOf(input: unknown): LogsQuery {
  const given = Object(input) as Record<string, unknown>
  const count = (member: string): number | undefined => {
    const value = given[member] ?? undefined
    if (value === undefined || (Number.isSafeInteger(value) && (value as number) >= 0))
      return value as number | undefined
    throw wrong(member, 'a whole number, 0 or more')
  }
  const [instance, since, tail = 0] = [count('instance'), count('since'), count('tail')]
  return { ...serviceOf(input), instance, since, tail, follow: given['follow'] === true }
}
