/** The users of a run with verifying clients: their roles and keys, and the options with which each client connects. */
import { emptyBytes, flagNumbers, fromLatin1, silentLogger, utf8 } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import { encodeKeyArgs, encodeTrustArgs, programPermissionKey } from '../../../execution/index.ts'
import type { ConnectOptions, IdentityContent } from '../../../src/client/index.ts'
import type { Signer } from '../../../src/client/login/signer.ts'
import { verificationWith } from '../../../src/client/verify/open.ts'
import type { RunningNode } from '../../../src/node/node.ts'
import { identityOf, newIdentity } from '../../../src/testing/cluster/client-identities.ts'
import type { ClientProcess } from '../../../src/testing/cluster/client-process.ts'
import type { Cluster } from '../../simulator/cluster/cluster.ts'
import { addressOf } from '../../../src/testing/cluster/member.ts'
import { signatureOf } from '../../../src/testing/ports/keys.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { accomplice, keyOf, proofs, sha256 } from './keys.ts'
import type { ReceiptKnobs } from './knobs.ts'

export const administrator = 'admin'
/** The users of the workloads. Several clients share each. */
export const workers = ['ada', 'bob'] as const
/** The user whose key the administrator withdraws now and then. */
export const suspended = 'kim'
/** The user of an invite whose hash is in the log, and which nobody redeems. */
export const absentGuest = 'absent'
export const roles = { worker: 'worker', unsigned: 'unsigned' } as const

const verification = verificationWith({ proofs })
const formMs = 20_000

interface Login {
  readonly user: string
  /** The name of the invite's key, with which the client signs in place of the user's. */
  readonly invite?: string
  readonly signsWrongly?: boolean
}

export interface UserEvents {
  receipt(client: string, receipt: Uint8Array): void
  /** A client has left the member at this address for an invalid receipt. */
  invalid(client: string, address: string, reason: string): void
}

export class Users {
  clusterId: Uint8Array = emptyBytes
  /** The clients that are not {@link workers}, by name. */
  readonly logins = new Map<string, Login>()
  /** The epoch that each client has stored. */
  readonly epochs = new Map<string, number>()
  /** The clients that are always given the addresses of all members. */
  readonly informed = new Set<string>()
  private readonly world: Cluster
  private readonly knobs: ReceiptKnobs
  private readonly events: UserEvents
  private readonly random: SeededRandom
  /** All clients share one certificate, which serves only for encryption and for watches. */
  private identity: IdentityContent | undefined

  constructor(world: Cluster, knobs: ReceiptKnobs, events: UserEvents) {
    this.world = world
    this.knobs = knobs
    this.events = events
    this.random = world.random.split('users')
  }

  /** Waits for the cluster, and adds the users through a member. Every client that is made afterwards verifies. */
  async create(): Promise<void> {
    const { world } = this
    const isReady = (name: string): boolean =>
      world.node(name)?.status().active.includes(`flag ${flagNumbers.signedCommands}`) === true
    await world.until(() => world.converged() && world.names.every(isReady), formMs)
    const node = world.node(world.names[0] ?? '') as RunningNode<[]>
    this.clusterId = (await world.answer(node.admin.card())).clusterId
    await world.answer(Promise.all([addRoles(node), world.tls === undefined || this.certify()]))
    const users = [administrator, ...workers, suspended, accomplice]
    await world.answer(Promise.all(users.map((user) => addUser(node, user))))
    if (world.tls !== undefined) await world.answer(inviteByHash(node))
    world.guests.options = (client) => this.optionsOf(client)
  }

  private async certify(): Promise<void> {
    const { life, ports } = this.world.guests.client('setup', {})
    this.identity = await newIdentity(this.world, 'reader', life, this.random, ports)
  }

  private optionsOf({ life, name }: ClientProcess): Partial<ConnectOptions> {
    const { events, identity, knobs, random, world } = this
    const beginsAtLiar = random.chance(knobs.atLiarRate) && !this.informed.has(name)
    const logger: Logger = {
      ...silentLogger,
      warn({ address, code, reason }) {
        if (code === 'ReceiptInvalid') events.invalid(name, String(address), String(reason))
      },
      child: () => logger,
    }
    return {
      endpoints: [...world.liars, ...(beginsAtLiar ? [] : world.names)].map(addressOf),
      identity: identity && identityOf(identity, life, random),
      verify: { signer: this.signerOf(name), onReceipt: (receipt) => events.receipt(name, receipt) },
      logger,
      ports: { verification },
    }
  }

  private signerOf(client: string): Signer {
    const { clusterId, epochs } = this
    const { user, invite, signsWrongly }: Login = this.logins.get(client) ?? {
      user: workers[client.endsWith('1') ? 0 : 1],
    }
    const publicKey = keyOf(invite ?? user)
    return {
      user,
      publicKey,
      clusterId,
      isInvite: invite !== undefined,
      epoch: epochs.get(client),
      sign: async (message) => signatureOf(publicKey, signsWrongly === true ? emptyBytes : message),
      remember: async ({ epoch }) => void epochs.set(client, Math.max(epoch, epochs.get(client) ?? 0)),
    }
  }
}

async function addRoles({ auth }: RunningNode<[]>): Promise<void> {
  await Promise.all(Object.values(roles).map((role) => auth.roleAdd(role)))
  const access = 'readwrite'
  await Promise.all([
    auth.roleGrantPermission(roles.worker, { access, key: '\0', rangeEnd: '\0' }),
    auth.roleGrantPermission(roles.worker, { access, key: fromLatin1(programPermissionKey('counter')) }),
    auth.roleGrantPermission(roles.unsigned, { access, key: 'a', rangeEnd: 'c' }),
    auth.roleGrantPermission(roles.unsigned, { access, key: 'lease/', rangeEnd: 'lease0' }),
  ])
}

async function addUser({ auth }: RunningNode<[]>, user: string): Promise<void> {
  await auth.userAdd(user, { noPassword: true })
  await Promise.all([
    auth.userGrantRole(user, user === administrator ? 'root' : roles.worker),
    auth.ownersEngine.command('nitro trust', 'addKey', encodeKeyArgs({ user, key: keyOf(user) })),
  ])
}

/** Makes an invite as release 0.2.0 does. */
function inviteByHash({ auth }: RunningNode<[]>): Promise<unknown> {
  const invite = { name: absentGuest, hash: sha256(utf8('secret')), uses: 1, ttlMs: 0, role: '', learner: false }
  return auth.ownersEngine.command('nitro trust', 'invite', encodeTrustArgs({ kind: 'user', ...invite }))
}
