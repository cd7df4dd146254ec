/**
 * Looks up a built-in command or query in the dispatch tables. Its row gives the feature flag, permission check and
 * handler. A request without a row is refused.
 */
import { NitroError } from '../../base/index.ts'
import { byCode, calledName } from '../format/command.ts'
import type { Builtin, CommandHeader, MethodCodes } from '../format/command.ts'
import { authTable } from './auth.ts'
import { clusterTable } from './cluster.ts'
import { documentsTable } from './documents.ts'
import { drawsTable } from './draws.ts'
import { kvTable } from './kv.ts'
import { leaseTable } from './lease.ts'
import { modulesTable } from './modules.ts'
import { queuesTable } from './queues.ts'
import type { CommandRow, QueryRow, Row, Table } from './row.ts'
import { sessionTable } from './session.ts'
import { signedTable } from './signed.ts'
import { streamsTable } from './streams.ts'
import { syncTable } from './sync.ts'
import { systemTable } from './system.ts'
import { trustTable } from './trust.ts'

export const tables: Readonly<Record<Builtin, Table>> = {
  kv: kvTable,
  session: sessionTable,
  lease: leaseTable,
  sync: syncTable,
  system: systemTable,
  auth: authTable,
  trust: trustTable,
  documents: documentsTable,
  streams: streamsTable,
  draws: drawsTable,
  modules: modulesTable,
  cluster: clusterTable,
  signed: signedTable,
  queues: queuesTable,
} satisfies { readonly [Name in Builtin]: Table<MethodCodes[Name]> }

/** The row of a built-in method, with the name of its program. */
export type BuiltinMethod<Kind extends Row = Row> = Kind & { readonly program: Builtin }

/** Rows by the program name used in requests, and then by method name. */
type RowsByName<Kind extends Row> = ReadonlyMap<string, ReadonlyMap<string, BuiltinMethod<Kind>>>

function indexByName<Kind extends Row>(rowsOf: (table: Table) => Readonly<Record<string, Kind>>): RowsByName<Kind> {
  const programs = new Map<string, Map<string, BuiltinMethod<Kind>>>()
  for (const program of Object.keys(tables) as Builtin[]) {
    const methods = new Map<string, BuiltinMethod<Kind>>()
    for (const [name, row] of Object.entries(rowsOf(tables[program]))) methods.set(name, { ...row, program })
    programs.set(calledName(program), methods)
  }
  return programs
}

const queriesByName = indexByName((table) => table.queries)
const commandsByName = indexByName((table) => table.commands)
const commandsByNumber = byCode((program) => {
  const rows: BuiltinMethod<CommandRow>[] = []
  for (const row of commandsByName.get(calledName(program))?.values() ?? []) rows[row.number] = row
  return rows
})

/** The row of an encoded command of a built-in program. Throws `UnsupportedFormat` if there is none. */
export function builtinCommand({
  program,
  method,
}: Pick<CommandHeader, 'program' | 'method'>): BuiltinMethod<CommandRow> {
  const rows = commandsByNumber[program] ?? 0
  const row = rows === 0 ? undefined : rows[method]
  if (row === undefined) throw new NitroError('UnsupportedFormat', `command with program ${program}, method ${method}`)
  return row
}

/** The row of a command by its names, or undefined if no built-in program has this command. */
export function findBuiltinCommand(program: string, method: string): BuiltinMethod<CommandRow> | undefined {
  return commandsByName.get(program)?.get(method)
}

/** The row of a query by its names, or undefined if no built-in program has this query. */
export function findBuiltinQuery(program: string, method: string): BuiltinMethod<QueryRow> | undefined {
  if (lastQuery?.program !== program || lastQuery.method !== method)
    lastQuery = { program, method, row: queriesByName.get(program)?.get(method) }
  return lastQuery.row
}

/** A query is looked up three times on its way, and most queries are like the one before. */
let lastQuery:
  | { readonly program: string; readonly method: string; readonly row: BuiltinMethod<QueryRow> | undefined }
  | undefined

/** The row of a query, or undefined for a user's program. Throws `UnknownMethod` for a query that a built-in program does not have. */
export function builtinQuery(program: string, method: string): BuiltinMethod<QueryRow> | undefined {
  const row = findBuiltinQuery(program, method)
  if (row === undefined && queriesByName.has(program)) {
    throw new NitroError('UnknownMethod', '', { details: { program, method } })
  }
  return row
}
