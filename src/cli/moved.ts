/** An identity file learns the addresses of a cluster that has moved, as after a restore elsewhere. */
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
  const given = command.optsWithGlobals<{ readonly endpoints?: readonly string[]; readonly identity?: string }>()
  if (identity === undefined || given.endpoints === undefined || asked.has(identity)) return
  if (given.endpoints.some((one) => identity.content.endpoints.includes(one))) return
  asked.add(identity)
  try {
    const file = await identityFileFor(context, given.identity)
    const endpoints = await newAddresses(context, client, identity)
    if (file === undefined || endpoints === undefined) return
    // The question took its time, in which another command may have renewed the identity, or logged in elsewhere.
    const kept = await readIdentityFile(file.path)
    if (kept === undefined || !equalBytes(kept.authority, identity.content.authority)) return
    await writeIdentityFile(file.path, { ...kept, endpoints })
    await note(context, `Nobody answers at the addresses of your identity, so it has new ones: ${endpoints.join(',')}`)
  } catch {
    // Its directory may be read-only. Then --endpoints is needed again, and the hint of the next command says so.
  }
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
