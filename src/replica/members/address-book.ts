/**
 * The address book: the newest member table that a node knows, whether it applied the table or received it from a peer.
 *
 * A member that was offline has an outdated table. If it accepted and dialed peers by that table, it would reject
 * members that joined meanwhile, perhaps even the leader, and could never catch up. So members exchange their tables
 * when they connect, and links follow the newest one. Raft and the machine follow only the log.
 */
import { ByteReader, ByteWriter, equalBytes } from '../../../base/index.ts'
import { decodeConfiguration, encodeConfiguration, memberById, memberByName } from './configuration.ts'
import type { Configuration, Member } from './configuration.ts'

/** A table with an applied index at which it was in force. */
export interface IndexedTable {
  readonly index: number
  readonly configuration: Configuration
}

export class AddressBook {
  private readonly name: string
  private readonly incarnation: Uint8Array
  private newest: IndexedTable
  /** Addresses from discovery and from moves, by raft id. They count before the table's, which only a quorum can change. */
  private readonly hints = new Map<number, string>()

  constructor(name: string, incarnation: Uint8Array, table: IndexedTable) {
    this.name = name
    this.incarnation = incarnation
    this.newest = table
  }

  /** The newest table. */
  get configuration(): Configuration {
    return this.newest.configuration
  }

  /** Where to dial a member; empty if it is not to be dialed. */
  addressOf({ id, address }: Member): string {
    return this.hints.get(id) ?? address
  }

  setHint(member: Member, address: string): void {
    for (const id of this.hints.keys()) if (memberById(this.configuration, id) === undefined) this.hints.delete(id)
    this.hints.set(member.id, address)
  }

  clearHint(id: number): void {
    this.hints.delete(id)
  }

  /** Takes the table that was applied at an index. The log is the authority. */
  applied(index: number, configuration: Configuration): void {
    if (index >= this.newest.index) this.newest = { index, configuration }
  }

  /**
   * Adopts a peer's table if it is newer, and returns whether it did. A table without this node is ignored: only the
   * log can remove it.
   */
  adoptIfNewer(table: IndexedTable): boolean {
    const self = memberByName(table.configuration, this.name)
    if (table.index <= this.newest.index || self === undefined) return false
    if (!equalBytes(self.incarnation, this.incarnation)) return false
    this.newest = table
    return true
  }

  /** The table as bytes for a hello, where it follows the bootstrap facts. */
  encode(): Uint8Array {
    const writer = new ByteWriter()
    writer.u64(this.newest.index)
    writer.blob(encodeConfiguration(this.newest.configuration))
    return writer.take()
  }
}

/** The table in a hello; undefined when there is none. Throws `MalformedFrame`, `UnsupportedFormat`. */
export function decodeTable(bytes: Uint8Array): IndexedTable | undefined {
  if (bytes.length === 0) return undefined
  const reader = new ByteReader(bytes)
  const index = reader.u64()
  const configuration = decodeConfiguration(reader.blob().slice())
  reader.finish()
  return { index, configuration }
}

export interface HelloExtra {
  /** Bootstrap facts. */
  readonly facts: Uint8Array
  /** The address book; empty for none. */
  readonly table: Uint8Array
  /** The programs and flags that the sender can run. */
  readonly offer: Uint8Array
}

/** The `extra` part of a hello: bootstrap facts, the address book, if there is one, and what this node offers. */
export function encodeExtra(facts: Uint8Array, directory: AddressBook | undefined, offer: Uint8Array): Uint8Array {
  const writer = new ByteWriter()
  writer.blob(facts)
  writer.blob(directory?.encode() ?? new Uint8Array(0))
  writer.blob(offer)
  return writer.take()
}

/** The inverse of {@link encodeExtra}. Throws `MalformedFrame`. */
export function decodeExtra(extra: Uint8Array): HelloExtra {
  const reader = new ByteReader(extra)
  const facts = reader.blob()
  const table = reader.blob()
  const offer = reader.blob()
  reader.finish()
  return { facts, table, offer }
}
