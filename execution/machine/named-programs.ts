/**
 * Dispatches calls of user programs by name, either to a program defined in JavaScript or to a deployed WebAssembly
 * module.
 */
import { latin1 } from '../../base/index.ts'
import type { CommandHeader } from '../format/command.ts'
import { includedVersion } from '../format/included-codec.ts'
import type { ProgramSet } from '../format/program-set.ts'
import type { SignedQuery } from '../format/signed-codec.ts'
import type { Modules } from '../modules/modules.ts'
import type { CallObserver } from '../user-programs/call-observer.ts'
import type { ViewTimes } from '../user-programs/transaction.ts'
import { UserPrograms } from '../user-programs/user-programs.ts'
import type { FirstUse } from './first-use.ts'
import type { MachineOptions } from './machine-types.ts'
import type { MachineParts } from './parts.ts'

export class NamedPrograms {
  readonly inCode: UserPrograms
  private readonly modules: Modules
  private readonly firstUse: FirstUse

  /** Throws `InvalidArgument` for bad programs. */
  constructor(options: MachineOptions, parts: MachineParts, firstUse: FirstUse) {
    const { programs = [], includedPrograms, guard, checkPrograms: twice } = options
    this.inCode = new UserPrograms(programs, parts, { guard, twice }, includedPrograms)
    this.firstUse = firstUse
    this.modules = parts.modules
    this.modules.isInCode = (name) => this.inCode.has(name)
  }

  observe(observers: readonly CallObserver[]): void {
    this.inCode.observers = observers
  }

  explained(result: Uint8Array): Uint8Array {
    return this.inCode.explained(result)
  }

  use(active: ProgramSet): void {
    this.inCode.use(active)
  }

  /** The answer for a command that must not run in this entry; see `Modules.admit`. */
  deferralOf(entry: Uint8Array, { nameAt, nameEnd }: CommandHeader, index: number): Uint8Array | undefined {
    return this.modules.count === 0 ? undefined : this.modules.admit(latin1(entry, nameAt, nameEnd), index)
  }

  /** Throws the refusal of a first use, and errors that stop the node. */
  run(entry: Uint8Array, header: CommandHeader, times: ViewTimes): Uint8Array {
    const name = latin1(entry, header.nameAt, header.nameEnd)
    const method = latin1(entry, header.methodAt, header.methodEnd)
    const args = entry.subarray(header.argsAt, header.argsEnd)
    const included = includedVersion(name)
    if (included !== undefined) this.firstUse.beforeCall(included, method)
    return this.modules.run(name, method, args, times, false) ?? this.inCode.run(name, method, args, times)
  }

  /** Answers a query in the log. Throws as {@link run} does. */
  verifiedRead({ program, method, args }: SignedQuery, times: ViewTimes): Uint8Array {
    const included = includedVersion(program)
    if (included !== undefined) this.firstUse.beforeVerifiedRead(included)
    return (
      this.modules.run(program, method, args, times, true, true) ??
      this.inCode.verifiedRead(program, method, args, times)
    )
  }

  /** Throws `StateDamaged`, `HostFailed`, `Conflict`. */
  query(name: string, method: string, args: Uint8Array, times: ViewTimes): Uint8Array {
    const included = includedVersion(name)
    if (included !== undefined) this.firstUse.beforeQuery(included)
    return this.modules.run(name, method, args, times, true) ?? this.inCode.query(name, method, args, times)
  }
}
