/** Decides which commands the operators of a BFT cluster can order with a signed change. */
import { NitroError } from '../../base/index.ts'
import { CommandHeader, builtins, clusterMethods, decodeCommandHeader } from '../format/command.ts'

/**
 * Throws unless a command can be an order: it names no session and no caller, and manages users, trust or settings.
 * Throws `InvalidArgument`, `MalformedFrame`, or `UnsupportedFormat` for a command of a later release.
 */
export function checkOrder(command: Uint8Array): CommandHeader {
  const header = new CommandHeader()
  decodeCommandHeader(command, 0, command.length, header)
  const { program, method, sessionAt, callerAt } = header
  if (sessionAt >= 0 || callerAt >= 0) throw new NitroError('InvalidArgument', 'an order names no session or caller')
  if (program === builtins.auth || program === builtins.trust) return header
  if (program === builtins.cluster && method === clusterMethods.configure) return header
  throw new NitroError('InvalidArgument', 'operators can order only changes of users, roles, trust and settings')
}
