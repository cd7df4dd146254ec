/** Ends the login of a token in the whole cluster. Whoever holds a token may do that, also after it has expired. */
import { ByteWriter, NitroError } from '../../../base/index.ts'
import { logoutFlag } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { Engine, RequestOptions } from '../../api/index.ts'
import { invalidToken } from './credentials.ts'
import type { TokenClaims } from './tokens.ts'

export interface LogoutOptions {
  /** The engine of the owner. */
  readonly engine: Engine
  readonly tokenTtlMs: number
  readonly machine: () => Machine
  readonly catchUp: (options: RequestOptions) => Promise<void>
  readonly isOfProvider: (token: string) => boolean
  readonly claimsOf: (token: string) => TokenClaims | undefined
  readonly hasEnded: (token: string) => boolean
}

/** Throws `InvalidArgument` for an OIDC token, `InvalidAuthToken`, `UnsupportedVersion`, and the errors of a command. */
export async function logOut(member: LogoutOptions, token: string, options: RequestOptions): Promise<void> {
  if (member.isOfProvider(token))
    throw new NitroError(
      'InvalidArgument',
      'the cluster cannot end a token of an OIDC provider: it lasts until it expires',
    )
  await member.catchUp(options)
  const { activation, auth } = member.machine()
  if (!auth.enabled) return
  const claims = member.claimsOf(token)
  if (claims?.login === undefined) throw invalidToken()
  if (member.hasEnded(token)) return
  // The command would switch the flag on, and so end the way back from an upgrade.
  if (!activation.flagOn(logoutFlag)) {
    const message = `logging out needs flag ${logoutFlag}: upgrade every member, and run "nitrostate member finish-upgrade"`
    throw new NitroError('UnsupportedVersion', message, { details: { missing: `flag ${logoutFlag}` } })
  }
  const args = new ByteWriter(64)
  args.string(claims.user)
  args.latin1(claims.login)
  args.uint(claims.endMs)
  args.uint(member.tokenTtlMs)
  await member.engine.command('auth', 'logOut', args.take(), options)
}
