/**
 * Records acts (audit events): who changed users, permissions, invites, members, programs, settings or encryption, and whose
 * attempt was refused. Each event goes to the logger and to the audit stream.
 */
import { decodeValue, holdsSecret, isBytes, isNitroError, text } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import {
  authMethods,
  builtins,
  checkedChanges,
  clusterMethods,
  deployedName,
  moduleFields,
  moduleMethods,
  readFuelOrder,
  trustMethods,
} from '../../../execution/index.ts'
import type { CommandHeader } from '../../../execution/index.ts'
import { decodeChange } from '../../replica/index.ts'
import type { Act, Actor, Deed } from '../../api/index.ts'
import type { CallParams } from '../../wire/index.ts'

/** Describes a call for the audit log by the parameters `names`. The others may hold secrets. */
export function auditedCall(method: string, params: CallParams, names: readonly string[]): Deed {
  if (method === 'changeMembers') return { act: method, object: describeChange(params['signed']) }
  const words = names.flatMap((name) => {
    const value = params[name]
    if (value === undefined || value === null) return []
    return [isBytes(value) ? JSON.stringify(withoutSecret(text(value))) : withoutSecret(String(value))]
  })
  return { act: method, object: words.join(' ') }
}

function withoutSecret(given: string): string {
  return holdsSecret(given) ? '[secret]' : given
}

/** Returns nothing for a malformed change, whose refusal is logged as the outcome. */
function describeChange(signed: unknown): string {
  if (!isBytes(signed)) return ''
  try {
    const { joining, leaving, moving = [] } = decodeChange(signed)
    const added = joining.map(({ name, address }) => `add ${name} ${address}`)
    const moved = moving.map(({ name, address }) => `update ${name} ${address}`)
    return [...leaving.map((name) => `remove ${name}`), ...added, ...moved].join(', ')
  } catch (error) {
    if (!isNitroError(error)) throw error
    return ''
  }
}

const named = (program: string, methods: Readonly<Record<string, number>>): ReadonlyMap<number, string> =>
  new Map(Object.entries(methods).map(([name, code]) => [code, `${program}.${name}`]))
const commands: ReadonlyMap<number, ReadonlyMap<number, string>> = new Map([
  [builtins.auth, named('auth', authMethods)],
  [builtins.trust, named('trust', trustMethods)],
  [builtins.modules, named('modules', moduleMethods)],
  [builtins.cluster, named('cluster', clusterMethods)],
])

/**
 * Describes a raw client command for the audit log, if it is audited. Its arguments may hold secrets, so only a
 * program's name and the values of settings are recorded.
 */
export function auditedCommand(command: Uint8Array, { program, method, argsAt }: CommandHeader): Deed | undefined {
  const act = commands.get(program)?.get(method)
  if (act === undefined) return undefined
  if (act === 'cluster.setFuel') return { act, object: rateNamed(command.subarray(argsAt)) }
  if (program === builtins.cluster) return { act, object: changesNamed(() => decodeValue(command.subarray(argsAt))) }
  return { act, object: program === builtins.modules ? programNamed(command.subarray(argsAt)) : '' }
}

/** Describes changes of settings, such as `quotaKeys=1000`. Returns an empty text for invalid ones, which are refused. */
export function changesNamed(read: () => unknown): string {
  try {
    return Object.entries(checkedChanges(read()))
      .map(([name, value]) => `${name}=${value ?? 'default'}`)
      .join(' ')
  } catch {
    return ''
  }
}

/** Describes an order about fuel. Returns an empty text for a malformed one, which is refused. */
export function rateNamed(signed: Uint8Array): string {
  try {
    return `rate=${readFuelOrder(signed).rate ?? 'default'}`
  } catch {
    return ''
  }
}

function programNamed(args: Uint8Array): string {
  try {
    return deployedName(moduleFields(args).text('name'))
  } catch {
    // The command will be rejected as malformed.
    return ''
  }
}

/** Runs `work` for a fixed actor, and records the outcome if the operation is audited. */
export type RunAudited = <T>(operation: Deed | undefined, work: () => Promise<T>) => Promise<T>

const ownProcess: Actor = { user: '', by: 'process', address: '' }

export interface AuditRecorderOptions {
  readonly logger: Logger
  /** Gets each act after it is logged. */
  readonly audit: { add(act: Act): void }
  readonly wallMs: () => number
  /** The index up to which this member has applied the log. */
  readonly appliedIndex: () => number | undefined
}

export class AuditRecorder {
  private readonly options: AuditRecorderOptions

  constructor(options: AuditRecorderOptions) {
    this.options = options
  }

  /** Runs and records an operation of the node's own process. */
  readonly ofProcess: RunAudited = (operation, work) => this.during(ownProcess, operation, work)

  /** Logs an audit event and queues it for the audit stream. */
  acted(given: Act): void {
    const whole = { ...given, object: withoutSecret(given.object) }
    const { audit, logger } = this.options
    const { timeMs: _, ...act } = whole
    if (act.outcome === 'done') logger.info(act, 'administrative act')
    else logger.warn(act, 'administrative act failed')
    audit.add(whole)
  }

  /** Runs `work` for an actor, and records its outcome. */
  async during<T>(actor: Actor, operation: Deed | undefined, work: () => Promise<T>): Promise<T> {
    if (operation === undefined) return work()
    const record = (outcome: string, index?: number): void =>
      this.acted({ ...actor, ...operation, outcome, index, timeMs: this.options.wallMs() })
    try {
      const result = await work()
      record('done', this.options.appliedIndex())
      return result
    } catch (error) {
      const { code } = Object(error) as { readonly code?: unknown }
      record(typeof code === 'string' ? code : 'Unavailable')
      throw error
    }
  }
}
