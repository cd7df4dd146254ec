/**
 * An identity file learns the addresses of a cluster that has moved, as after a restore elsewhere or a replaced member.
 */
import type { Command } from 'commander'
import { equalBytes, isNitroError } from '../../base/index.ts'
import type { Client, Identity } from '../client/index.ts'
import { nodeCertificates, readIdentityFile, writeIdentityFile } from '../identity/index.ts'
import { note, type CliContext } from './context.ts'
import { identityFileFor } from './identity.ts'

const connectTimeoutMs = 2000
const asked = new WeakSet<Identity>()

/** If `--endpoints` has led to the identity's cluster at other addresses, keeps those. The command does not fail by it. */
export async function followMove(
  context: CliContext,
  command: Command,
  client: Client,
  identity: Identity | undefined,
): Promise<void> {
  const given = command.optsWithGlobals<{ readonly endpoints?: readonly string[] }>()
  if (identity === undefined || given.endpoints === undefined || asked.has(identity)) return
  if (given.endpoints.some((one) => identity.content.endpoints.includes(one))) return
  asked.add(identity)
  try {
    const endpoints = await newAddresses(context, client, identity)
    if (endpoints === undefined || !(await keep(context, command, identity, endpoints))) return
    await note(context, `Nobody answers at the addresses of your identity, so it has new ones: ${endpoints.join(',')}`)
  } catch {
    // Its directory may be read-only. Then --endpoints is needed again, and the hint of the next command says so.
  }
}

/**
 * The addresses of all members, if some of the identity's addresses that are `silent` are no member's any more; its
 * file then keeps them.
 * `client` is connected to one that answers.
 */
export async function followMembers(
  context: CliContext,
  command: Command,
  { admin, trust, endpoint }: Client,
  { identity, silent }: { readonly identity: Identity; readonly silent: readonly string[] },
): Promise<readonly string[] | undefined> {
  const members = (await admin.members()).map(({ address }) => address)
  const former = silent.filter((one) => !members.includes(one))
  // Neither behind a tunnel, nor from another cluster: see `newAddresses`.
  if (former.length === 0 || !members.includes(endpoint)) return undefined
  if ((await trust.status()).trust !== nodeCertificates.trustOf(identity.content.authority)) return undefined
  const isKept = await keep(context, command, identity, members).catch(() => false)
  const kept = isKept ? `, so your identity has new addresses: ${members.join(',')}` : '.'
  await note(context, `No member is at ${former.join(', ')} any more${kept}`)
  return members
}

/** Writes the addresses to the identity's file, and tells whether it has. */
async function keep(
  context: CliContext,
  command: Command,
  identity: Identity,
  endpoints: readonly string[],
): Promise<boolean> {
  const file = await identityFileFor(context, command.optsWithGlobals<{ readonly identity?: string }>().identity)
  if (file === undefined) return false
  // The question took its time, in which another command may have renewed the identity, or logged in elsewhere.
  const kept = await readIdentityFile(file.path)
  if (kept === undefined || !equalBytes(kept.authority, identity.content.authority)) return false
  await writeIdentityFile(file.path, { ...kept, endpoints })
  return true
}

async function newAddresses(
  context: CliContext,
  { admin, trust, endpoint }: Client,
  identity: Identity,
): Promise<readonly string[] | undefined> {
  const { endpoints: old, authority } = identity.content
  const members = (await admin.members()).filter(({ incarnation }) => incarnation !== '').map(({ address }) => address)
  // Behind a tunnel, the addresses of the members may lead nowhere from here.
  if (!members.includes(endpoint) || members.some((one) => old.includes(one))) return undefined
  // On loopback, an identity also speaks with plain clusters that it is not for.
  if ((await trust.status()).trust !== nodeCertificates.trustOf(authority)) return undefined
  // A backup may be restored as a trial, while the real cluster goes on.
  try {
    await (
      await context.connect({ endpoints: old, identity, connectTimeoutMs, failFast: true, followLeader: false })
    ).close()
    return undefined
  } catch (error) {
    return isNitroError(error, 'Unavailable') ? members : undefined
  }
}
