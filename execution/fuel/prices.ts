/**
 * What commands cost the BFT member that sends them. A unit of fuel stands for about a nanosecond of the thread that
 * applies. Prices decide answers, so other prices need another flag, and none may depend on caches, stored blocks or time.
 */
import { builtins, byCode, clusterMethods, documentMethods, leaseMethods, sessionMethods } from '../format/command.ts'
import type { Builtin, CommandHeader } from '../format/command.ts'

export const prices = {
  /** Every command, even one that is refused or repeated. */
  command: 1_000,
  /** A byte of a command, of a written record, or of an answer. */
  byte: 3,
  /** A refusal by a handler, which builds an exception. */
  error: 20_000,
  writtenRecord: 1_000,
  /** A record whose value is read, perhaps from the disk. */
  readRecord: 2_000,
  /** A key, past change or waiter that is looked at. */
  visit: 50,
  /** A key or permission that is sorted. */
  sort: 500,
  /** A condition or operation of a transaction, an event of a stream, or a lease that is renewed. */
  operation: 500,
  /** A call of a module, beyond the fuel that it counts itself. */
  moduleCall: 5_000,
  /** A call that ends in a trap, which counts little fuel and unwinds a deep stack. */
  moduleCrash: 2_000_000,
  /** A byte of a deployed module, which every member validates and compiles. */
  moduleByte: 250,
  /** A byte of an update in parts, which is mostly long values, when it is joined and validated. */
  joinedByte: 10,
  /** A signed frame, whose signature every voter verifies. */
  frame: 100_000,
  /** A command in a frame, and each of its bytes: both its session and its receipt hash it. */
  signedCommand: 3_000,
  signedByte: 10,
  /** A verified read of a program in code, whose time and result no member may count. */
  queryOfCode: 100_000,
} as const

/** What a command that runs costs in addition, for itself and for each byte of its arguments. */
const surcharges: Readonly<Record<Builtin, readonly [command: number, byte: number]>> = {
  kv: [0, 0],
  session: [5_000, 0],
  lease: [5_000, 0],
  sync: [5_000, 0],
  system: [200_000, 20],
  auth: [200_000, 0],
  trust: [500_000, 20],
  documents: [5_000, 50],
  streams: [3_000, 3],
  draws: [50_000, 20],
  modules: [50_000, 20],
  cluster: [50_000, 20],
  signed: [0, 0],
  queues: [10_000, 50],
}
const surchargesByCode = byCode((program) => surcharges[program])

/** The fuel of a command of this length that does nothing. */
export function basePrice(commandBytes: number): number {
  return prices.command + prices.byte * commandBytes
}

export function surchargeOf({ program, method, argsAt, argsEnd }: CommandHeader): number {
  const surcharge = surchargesByCode[program] ?? 0
  if (surcharge === 0) return 0
  // A part is only stored.
  const isPart =
    program === builtins.documents && (method === documentMethods.part || method === documentMethods.foldPart)
  return surcharge[0] + (isPart ? 0 : surcharge[1] * (argsEnd - argsAt))
}

/** Whether a command may overdraw an empty bucket, so that load ends no lease and does not lock the operator out. */
export function mayOverdraw({ program, method }: CommandHeader): boolean {
  if (program === builtins.lease) return method === leaseMethods.keepAlive
  if (program === builtins.session) return method === sessionMethods.open
  return program === builtins.cluster && (method === clusterMethods.report || method === clusterMethods.setFuel)
}
