/** The gate of a machine: for its commands, its queries, and the watches of its node. */
import type { ByteReader } from '../../base/index.ts'
import { leaseMethods } from '../format/command.ts'
import type { CommandHeader } from '../format/command.ts'
import { CommandGate } from './command-gate.ts'
import { Gate } from './gate.ts'
import { knownCaller } from '../format/principal.ts'
import type { Caller } from '../format/principal.ts'
import { QueryGate } from './query-gate.ts'

export class MachineGate extends Gate {
  private readonly commands: CommandGate = new CommandGate(this)
  private readonly queries: QueryGate = new QueryGate(this)

  /** Throws unless a command may run; see {@link CommandGate.check}. */
  command(entry: Uint8Array, header: CommandHeader): void {
    if (this.auth.enabled) this.commands.check(entry, header)
  }

  /**
   * Throws unless a command of the lease program may be proposed. The caller must be a user, and to keep leases alive it must be allowed to
   * write every key attached to them. This is not decided where the log is applied: there members of all releases must decide the same.
   */
  leaseProposal(by: Caller, method: number, args: ByteReader): void {
    if (!this.auth.enabled) return
    const caller = knownCaller(by)
    this.user(caller)
    if (method !== leaseMethods.keepAlive) return
    for (let left = args.uint(); left > 0; left--) this.lease(caller, 'write', args.uint())
  }

  /** Throws unless the caller may deploy under this name. A node asks before it spends time on the module. */
  deployment(by: Caller, name: string): void {
    if (this.auth.enabled) this.program(knownCaller(by), name)
  }

  /** Throws unless a query may be answered; see {@link QueryGate.check}. */
  query(caller: Caller, program: string, method: string, args: Uint8Array): void {
    if (this.auth.enabled) this.queries.check(caller, program, method, args)
  }
}
