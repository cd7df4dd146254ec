/** Tells who has changed users, permissions, invites, members or encryption, and who was refused. */
import { text } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import {
  authMethods,
  builtins,
  deployedName,
  moduleFields,
  moduleMethods,
  trustMethods,
} from '../../../execution/index.ts'
import type { CommandHeader } from '../../../execution/index.ts'
import type { Act, Actor, Deed } from '../../api/index.ts'
import type { CallParams } from '../../wire/index.ts'

/** The fields of a call that say what it is about. Others may hold secrets. */
const fields = {
  'auth.enable': [],
  'auth.disable': [],
  'auth.userAdd': ['name'],
  'auth.userDelete': ['name'],
  'auth.userChangePassword': ['name'],
  'auth.userGrantRole': ['name', 'role'],
  'auth.userRevokeRole': ['name', 'role'],
  'auth.roleAdd': ['name'],
  'auth.roleDelete': ['name'],
  'auth.roleGrantPermission': ['name', 'access', 'key', 'rangeEnd'],
  'auth.roleRevokePermission': ['name', 'key', 'rangeEnd'],
  'trust.enter': ['number'],
  'trust.invite': ['user', 'service', 'role'],
  'trust.revoke': ['name', 'number'],
  'trust.require': ['required'],
  'trust.replaceAuthority': [],
  join: ['name', 'address'],
  changeMembers: [],
  addMember: ['name', 'address'],
  promoteMember: ['name'],
  updateMember: ['name', 'address'],
  removeMember: ['name'],
  replaceMember: ['name', 'address'],
  transferLeadership: ['to'],
  newDrawKey: [],
} as const satisfies Record<string, readonly string[]>

/** The administrative act that a call is; undefined for all other calls. */
export function deedOf(method: string, params: CallParams): Deed | undefined {
  if (!Object.hasOwn(fields, method)) return undefined
  const names: readonly string[] = fields[method as keyof typeof fields]
  const words = names.flatMap((name) => {
    const value = params[name]
    if (value === undefined || value === null) return []
    return [value instanceof Uint8Array ? JSON.stringify(text(value)) : String(value)]
  })
  return { act: method, object: words.join(' ') }
}

const named = (program: string, methods: Readonly<Record<string, number>>): ReadonlyMap<number, string> =>
  new Map(Object.entries(methods).map(([name, code]) => [code, `${program}.${name}`]))
const commands: ReadonlyMap<number, ReadonlyMap<number, string>> = new Map([
  [builtins.auth, named('auth', authMethods)],
  [builtins.trust, named('trust', trustMethods)],
  [builtins.modules, named('modules', moduleMethods)],
])

/** The act that a command is which a client has encoded itself. Its arguments may hold secrets: only a program's name is taken. */
export function deedOfCommand(command: Uint8Array, { program, method, argsAt }: CommandHeader): Deed | undefined {
  const act = commands.get(program)?.get(method)
  if (act === undefined) return undefined
  return { act, object: program === builtins.modules ? programNamed(command.subarray(argsAt)) : '' }
}

function programNamed(args: Uint8Array): string {
  try {
    return deployedName(moduleFields(args).text('name'))
  } catch {
    // The command is refused for it.
    return ''
  }
}

/** Does something for somebody who is known, and tells of it if it is an administrative act. */
export type During = <T>(deed: Deed | undefined, work: () => Promise<T>) => Promise<T>

/** For what somebody else tells of. */
export const untold: During = (_, work) => work()

const ownProcess: Actor = { user: '', by: 'process', address: '' }

export interface ActsOptions {
  readonly logger: Logger
  /** Gets each act after it is logged. */
  readonly audit: { add(act: Act): void }
  readonly wallMs: () => number
  /** The index up to which this member has applied the log. */
  readonly appliedIndex: () => number | undefined
}

export class Acts {
  private readonly options: ActsOptions

  constructor(options: ActsOptions) {
    this.options = options
  }

  /** Does what the node's own process wants. */
  readonly ofProcess: During = (deed, work) => this.during(ownProcess, deed, work)

  /** Gets every administrative act. */
  acted(whole: Act): void {
    const { audit, logger } = this.options
    const { timeMs: _, ...act } = whole
    if (act.outcome === 'done') logger.info(act, 'administrative act')
    else logger.warn(act, 'administrative act failed')
    audit.add(whole)
  }

  /** Does something for somebody, and tells how it ended. */
  async during<T>(actor: Actor, deed: Deed | undefined, work: () => Promise<T>): Promise<T> {
    if (deed === undefined) return work()
    const tell = (outcome: string, index?: number): void =>
      this.acted({ ...actor, ...deed, outcome, index, timeMs: this.options.wallMs() })
    try {
      const result = await work()
      tell('done', this.options.appliedIndex())
      return result
    } catch (error) {
      const { code } = Object(error) as { readonly code?: unknown }
      tell(typeof code === 'string' ? code : 'Unavailable')
      throw error
    }
  }
}
