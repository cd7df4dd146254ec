/**
 * Signs and submits the membership changes of `nitrostate member` on a BFT cluster, where only the operator's signature
 * authorizes them. The private key never leaves this machine.
 */
import { Option } from 'commander'
import { NitroError } from '../../base/index.ts'
import type { NodeCard } from '../api/index.ts'
import type { Client } from '../client/index.ts'
import { readOperatorKey } from '../identity/index.ts'
import { signChange, signChoice } from '../replica/index.ts'
import { homePath } from '../server/index.ts'
import type { CliContext } from './context.ts'
import { withNode, type SharedOptions } from './shared-options.ts'

export interface NewMember {
  readonly name: string
  readonly address: string
}

export function operatorKeyOption(): Option {
  const help = 'with BFT: file with the operator\'s key, which signs the change; see "trust operator-key"'
  return new Option('--operator-key <file>', help)
}

/**
 * Signs a membership change and submits it. New members must be running, because the signature covers their public
 * keys.
 */
export async function changeMembers(
  context: CliContext,
  { admin }: Client,
  shared: SharedOptions,
  keyFile: string,
  { joining = [], leaving = [] }: { readonly joining?: readonly NewMember[]; readonly leaving?: readonly string[] },
): Promise<void> {
  const { timeoutMs } = shared
  const key = await readOperatorKey(homePath(keyFile))
  const cards = await Promise.all(joining.map((one) => cardOf(context, shared, one)))
  const { clusterId, epoch } = await admin.card({ timeoutMs })
  const change = { clusterId, epoch, leaving, joining: cards }
  await admin.changeMembers(
    signChange(change, (text) => key.sign(text)),
    { timeoutMs },
  )
}

/** Signs the choice of a member's state with the operator's key, or else with the key in `--data-dir`, if one is given. */
export async function signedChoice(
  { clock }: CliContext,
  { admin }: Client,
  { login, timeoutMs }: SharedOptions,
  keyFile: string | undefined,
  member: string,
): Promise<Uint8Array | undefined> {
  const key = keyFile === undefined ? login?.owner : await readOperatorKey(homePath(keyFile))
  if (key === undefined) return undefined
  const { clusterId } = await admin.card({ timeoutMs })
  return signChoice(clusterId, { member, timeMs: Math.floor(clock.wallMs()) }, (text) => key.sign(text))
}

async function cardOf(
  context: CliContext,
  shared: SharedOptions,
  { address, name }: NewMember,
): Promise<NodeCard & NewMember> {
  const card = await withNode(context, shared, address, ({ admin }) =>
    admin.card({ timeoutMs: shared.timeoutMs }),
  ).catch((cause: unknown) => {
    const message = `${name} does not answer at ${address}; start it with --join and --operator, then run this again`
    throw new NitroError('Unavailable', message, { cause })
  })
  if (card.name === name) return { ...card, address }
  throw new NitroError('InvalidArgument', `the node at ${address} is called ${card.name}, not ${name}`)
}
