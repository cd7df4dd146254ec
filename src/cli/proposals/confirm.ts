/**
 * Confirms that an order to require signatures is in force. The member history proves only that the change was applied:
 * the machine may have refused the order, and the member that took it may be Byzantine and keep that to itself.
 */
import type { Command } from 'commander'
import { NitroError, emptyBytes, isNitroError } from '../../../base/index.ts'
import { decodeCommand, decodeSignatureRule } from '../../../execution/index.ts'
import type { Client } from '../../client/index.ts'
import { note, type CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { credentialsOf, openClient, sharedOptions } from '../shared-options.ts'
import { signingStatus } from '../signing.ts'
import type { Proposal } from './proposal.ts'

/** Does nothing for other proposals. Throws `Conflict` if signatures are not required. */
export async function confirmOrders(
  context: CliContext,
  client: Client,
  command: Command,
  { change: { orders = [] } }: Proposal,
): Promise<void> {
  if (!orders.some(requiresSignatures)) return
  const { timeoutMs } = sharedOptions(context, command)
  const proven = await provenRule(context, command)
  if (!(proven ?? (await signingStatus(client, { timeoutMs }))).isRequired) {
    const message = 'signatures are not required: the cluster has refused the order, or a later one has undone it'
    throw withHint(
      new NitroError('Conflict', message, { retryable: false }),
      'review users, roles and keys again with "nitrostate auth keys", and give a new order',
    )
  }
  if (proven === undefined)
    await note(context, `Only one member confirms this. An administrator gets proof with "auth keys --verify".`)
}

function requiresSignatures(order: Uint8Array): boolean {
  const { args, method, program } = decodeCommand(order)
  return program === 'auth' && method === 'requireSignatures' && decodeSignatureRule(args).isRequired
}

/** The result of a verified read; undefined if the command has no key that gets one. */
async function provenRule(
  context: CliContext,
  command: Command,
): Promise<{ readonly isRequired: boolean } | undefined> {
  const { known: identity } = credentialsOf(command)
  if (identity?.content.signing === undefined) return undefined
  const shared = sharedOptions(context, command)
  const signing = { when: 'always', identity, verify: {} } as const
  let client: Client | undefined
  try {
    client = await openClient(context, { ...shared, login: { identity }, signing }, shared.endpoints)
    return decodeSignatureRule(await client.engine.query('nitro signed', 'rule', emptyBytes))
  } catch (error) {
    if (isNitroError(error)) return undefined
    throw error
  } finally {
    await client?.close()
  }
}
