/** Implements `client.trust` for a client that verifies: invites and revocations are signed commands. */
import {
  NitroError,
  emptyBytes,
  encodeInvite,
  inviteSecretBytes,
  isNitroError,
  newSigningSecret,
} from '../../../base/index.ts'
import type { Random } from '../../../base/index.ts'
import { decodeInvites, encodeAuthArgs, encodeKeyArgs, encodeTrustArgs, trustFields } from '../../../execution/codec.ts'
import { inviteRequestOf, inviteRules, isStandingInvite } from '../../api/codec.ts'
import type { Engine, InviteOptions, RequestOptions, Trust } from '../../api/index.ts'
import { unlessSecret, userDevices } from '../../store/index.ts'
import { openInviteKey } from './invite-key.ts'

export interface SignedTrustPorts {
  readonly engine: Engine
  /** The same interface as calls that one member carries out. */
  readonly byCalls: Trust
  readonly random: Random
  /** Returns the id of the authority; empty if there is none. */
  readonly authority: (options: RequestOptions) => Promise<string>
  /** What the client knows of the cluster at present. */
  readonly cluster: () => {
    readonly clusterId: Uint8Array
    readonly epoch: number
    readonly endpoints: readonly string[]
  }
}

const program = 'nitro trust'

export function signedTrust(ports: SignedTrustPorts): Trust {
  const { byCalls, engine } = ports
  return {
    status: (options) => byCalls.status(options),
    invite: (options) => unlessSecret(engine, Object.values({ ...options }), () => invite(ports, options)),
    invites: async (options) => decodeInvites(await engine.query(program, 'invites', emptyBytes, options)),
    async revoke(what, options) {
      if (typeof what === 'number') {
        const answer = engine.command(program, 'revoke', encodeTrustArgs({ invite: what }), options)
        return void (await explainMissing(answer, `there is no invite ${what}`))
      }
      await unlessSecret(engine, [what], () =>
        engine.command(program, 'revoke', encodeTrustArgs({ holder: `user/${what}` }), options),
      )
      // A mistyped name must not look like a successful revocation. Callers who revoke themselves cannot ask any more.
      const asked = engine.query('auth', 'userGet', encodeAuthArgs([what]), options)
      await explainMissing(asked, `there is no user or service "${what}"`).catch((error: unknown) => {
        if (isNitroError(error, 'NotFound')) throw error
      })
    },
    ...userDevices(engine),
    async replaceAuthority(options) {
      await engine.command(program, 'allowAuthority', encodeKeyArgs({}), options)
      await byCalls.replaceAuthority(options)
    },
    async require(required, options) {
      const plain = required ? (await byCalls.status(options)).members.filter(({ isPlain }) => isPlain) : []
      if (plain.length > 0) {
        const names = plain.map(({ name }) => name).join(', ')
        const message = `linked in plain text with ${names}: first restart every member with --tls both`
        throw new NitroError('Conflict', message, { retryable: false })
      }
      await explainMissing(engine.command(program, 'require', encodeTrustArgs({ required }), options), noAuthority)
    },
  }
}

const noAuthority = 'the cluster has no authority yet; "nitrostate auth enable" makes it'

/** The log gets the public half of the invite's key and no hash, so only the holder of the text can redeem it. */
async function invite(ports: SignedTrustPorts, options: InviteOptions): ReturnType<Trust['invite']> {
  inviteRules.check(options, 'invite')
  const wanted = inviteRequestOf(options)
  // The member refuses it, and names the way to add a machine.
  if (wanted.kind === 'member') return ports.byCalls.invite(options)
  const request = { signal: options.signal, timeoutMs: options.timeoutMs }
  const trust = await ports.authority(request)
  if (!/^[0-9a-f]{32}$/.test(trust)) throw new NitroError('NotFound', noAuthority)
  const secret = newSigningSecret(ports.random)
  const args = encodeTrustArgs({ ...wanted, hash: emptyBytes, key: openInviteKey(secret).publicKey })
  const answer = await explainMissing(ports.engine.command(program, 'invite', args, request), noAuthority)
  const number = trustFields(answer).count('number')
  const { clusterId, epoch, endpoints } = ports.cluster()
  const key = { user: wanted.name, clusterId, epoch, secret, isStanding: isStandingInvite(wanted) }
  return { invite: encodeInvite({ endpoints, trust, number, secret: new Uint8Array(inviteSecretBytes), key }), number }
}

/** Receipts carry no messages. */
async function explainMissing<T>(answer: Promise<T>, missing: string): Promise<T> {
  try {
    return await answer
  } catch (error) {
    throw isNitroError(error, 'NotFound') || isNitroError(error, 'UserNotFound')
      ? new NitroError('NotFound', missing)
      : error
  }
}
