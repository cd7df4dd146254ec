/**
 * Runs the commands that BFT members sign together where Raft trusts its leader. Voters have verified the signatures. A
 * method whose own row has `bft: false` can enter a BFT log in no other way.
 */
import { ByteReader, NitroError } from '../../base/index.ts'
import type { Answer } from '../format/answer-codec.ts'
import { decodeCosigned } from '../format/cosigned-codec.ts'
import type { CosignedMethod } from '../format/cosigned-codec.ts'
import { membersVersionOf, readMemberIds } from '../format/member-table.ts'
import { documentsTable } from './documents.ts'
import { drawsTable } from './draws.ts'
import type { BuiltinContext, CommandRow } from './row.ts'

type VersionedState = Pick<BuiltinContext, 'documents'>

interface CosignedRow {
  readonly row: CommandRow
  /** A number that changes when the command runs, and when the signers' check becomes outdated. */
  readonly version: (state: VersionedState, args: ByteReader) => number
}

const rows: Readonly<Record<CosignedMethod, CosignedRow>> = {
  fold: { row: documentsTable.commands.fold, version: documentVersion },
  hold: { row: documentsTable.commands.hold, version: documentVersion },
  // It names its key, and changes only draws that are pending, so repeating it has no effect.
  settle: { row: drawsTable.commands.settle, version: () => 0 },
}

/** Updates don't change this version, since writers go on during a fold. */
function documentVersion({ documents }: VersionedState, args: ByteReader): number {
  return documents.versionOf(args.latin1())
}

/** The version of the part of the state that a command is about. Throws `MalformedFrame`. */
export function stateVersionOf(state: VersionedState, method: CosignedMethod, args: Uint8Array): number {
  return rows[method].version(state, new ByteReader(args))
}

export function runCosigned(context: BuiltinContext, reader: ByteReader): Answer {
  const { method, membersVersion, stateVersion, args } = decodeCosigned(reader)
  const { row } = rows[method]
  if (!context.activation.flagOn(row.flag))
    throw new NitroError('UnknownMethod', '', { details: { program: 'system', method } })
  if (membersVersion !== membersVersionOf(readMemberIds(context.configuration()))) throw outdated('members')
  if (stateVersion !== stateVersionOf(context, method, args)) throw outdated('state')
  return row.handler(context, new ByteReader(args), false)
}

function outdated(reason: 'members' | 'state'): NitroError {
  return new NitroError('Conflict', `the command was signed before a change of the ${reason}`, { details: { reason } })
}
