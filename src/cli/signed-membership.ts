/**
 * Signs and submits the membership changes of `nitrostate member` on a BFT cluster, where only the operator's signature
 * authorizes them. The private key never leaves this machine.
 */
import { Option } from 'commander'
import { NitroError, hex, isNitroError } from '../../base/index.ts'
import { isLoopback, parseAddress } from '../../net/index.ts'
import type { Encryption } from '../../net/index.ts'
import type { NodeCard } from '../api/index.ts'
import type { Client } from '../client/index.ts'
import { readOperatorKey } from '../identity/index.ts'
import { fingerprintOf, severalOperators, signChange } from '../proofs/index.ts'
import type { Epochs } from '../proofs/index.ts'
import { newKeyOrderText, signChoice } from '../replica/codec.ts'
import { homePath } from '../server/index.ts'
import { nodeCrypto } from '../disk/index.ts'
import type { CliContext } from './context.ts'
import { requireHolders } from './draw-holders.ts'
import { withHint } from './failure.ts'
import { historyIn } from './proposals/proposal.ts'
import { withNode, type SharedOptions } from './shared-options.ts'

export interface NewMember {
  readonly name: string
  readonly address: string
}

interface MemberChange {
  readonly joining?: readonly NewMember[]
  readonly leaving?: readonly string[]
  readonly moving?: readonly NewMember[]
  /** Those of the joining nodes, in any order. */
  readonly fingerprints?: readonly string[] | undefined
  /** Whether the change may put the key of draws at risk. */
  readonly force: boolean | undefined
}

/** A node that waits to join has no certificate of the cluster yet, so it gets no credentials, and only its fingerprint identifies it. */
const anyNode: Encryption = { accepts: () => 'never', dials: () => 'also' }

export function fingerprintOption(): Option {
  const help =
    'with BFT: what each new node logs as its fingerprint; needed for other machines if the cluster requires TLS'
  return new Option('--fingerprint <hex,...>', help).argParser((list) => list.toLowerCase().split(','))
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
  client: Client,
  shared: SharedOptions,
  keyFile: string,
  { joining = [], leaving = [], moving = [], fingerprints, force }: MemberChange,
): Promise<void> {
  const { admin } = client
  const { timeoutMs } = shared
  const key = await readOperatorKey(homePath(keyFile))
  const card = await admin.card({ timeoutMs })
  const history = historyIn(card)
  if (history !== undefined && history.operators.length > 1) throw severalOperators(history.operators.length)
  const cards = await joiningNodes(context, client, shared, joining, fingerprints, history, key.publicKey)
  const { clusterId } = card
  const epoch = history?.newest ?? card.epoch
  if (force !== true) await requireHolders(context, admin, shared, leaving, joining.length)
  const change = { clusterId, epoch, leaving, joining: cards, moving }
  await admin.changeMembers(
    signChange(change, (text) => key.sign(text)),
    { timeoutMs, force },
  )
}

/** Asks nodes that wait to join for their keys, and checks that they are the right ones. `signer` is a public key. */
export async function joiningNodes(
  context: CliContext,
  { trust }: Client,
  shared: SharedOptions,
  nodes: readonly NewMember[],
  fingerprints: readonly string[] | undefined,
  history: Epochs | undefined,
  signer?: string,
): Promise<readonly (NodeCard & NewMember)[]> {
  const { timeoutMs } = shared
  const cards = await Promise.all(nodes.map((one) => cardOf(context, shared, one)))
  for (const card of cards) checkOperator(card, history, signer)
  for (const card of cards)
    await checkFingerprint(card, fingerprints, async () => (await trust.status({ timeoutMs })).isRequired)
  return cards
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

/** A node that expects another operator would count as a member without ever joining. */
function checkOperator({ name, operator }: NodeCard, history: Epochs | undefined, signer: string | undefined): void {
  if (operator === undefined || hex(operator) === signer || history?.knowsOperator(operator) === true) return
  const started = `${name} was started with --operator ${hex(operator)}`
  if (signer === undefined) {
    throw withHint(
      new NitroError('PermissionDenied', `${started}, which is the key of no operator of this cluster`),
      'correct "nitrostate server --operator" of that node',
    )
  }
  const message = `${started}, but the public half of this key is ${signer}`
  throw withHint(
    new NitroError('PermissionDenied', message),
    'give --operator-key another file, or correct "nitrostate server --operator" of that node',
  )
}

/** Throws unless the operator can be sure whose keys these are. An impostor at the address would get a vote and the cluster secret. */
export async function checkFingerprint(
  { address, keys, name }: Pick<NodeCard, 'keys'> & NewMember,
  fingerprints: readonly string[] | undefined,
  requiresTls: () => Promise<boolean>,
): Promise<void> {
  if (fingerprints === undefined) {
    if (isLoopback(parseAddress(address).host) || !(await requiresTls())) return
    const message = `nothing proves that ${name} is who answers at ${address}: give --fingerprint, as ${name} has logged it at its start`
    throw new NitroError('InvalidArgument', message)
  }
  if (fingerprints.includes(fingerprintOf(nodeCrypto, keys))) return
  const message = `the node at ${address} has another fingerprint: compare address and fingerprint with the log of ${name}`
  throw withHint(
    new NitroError('CertificateInvalid', message),
    '"nitrostate server" logs the fingerprint while it waits for the operator',
  )
}

/** Signs the order for a new key of draws, with the same key as {@link signedChoice}. Raft needs no signature. */
export async function signedKeyOrder(
  { admin, draws }: Client,
  { login, timeoutMs }: SharedOptions,
  keyFile: string | undefined,
): Promise<Uint8Array | undefined> {
  const key = keyFile === undefined ? login?.owner : await readOperatorKey(homePath(keyFile))
  if (key === undefined || (await admin.status({ timeoutMs })).evidence === undefined) return undefined
  const { clusterId } = await admin.card({ timeoutMs })
  return key.sign(newKeyOrderText(clusterId, await draws.key({ timeoutMs })))
}

async function cardOf(
  context: CliContext,
  shared: SharedOptions,
  { address, name }: NewMember,
): Promise<NodeCard & NewMember> {
  const card = await withNode(context, { ...shared, login: { encryption: anyNode } }, address, ({ admin }) =>
    admin.card({ timeoutMs: shared.timeoutMs }),
  ).catch((cause: unknown) => {
    if (isNitroError(cause, 'UserEmpty'))
      throw new NitroError('MemberExists', `the node at ${address} is a member of a cluster already`)
    const message = `${name} does not answer at ${address}; start it with --consensus bft, --join and --operator, then run this again`
    throw new NitroError('Unavailable', message, { cause })
  })
  if (card.name === name) return { ...card, address }
  throw new NitroError('InvalidArgument', `the node at ${address} is called ${card.name}, not ${name}`)
}
