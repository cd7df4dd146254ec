/** Turns the options of `trust.invite` into the arguments of its command. Members and clients that sign share this. */
import { NitroError, isServiceName, utf8 } from '../../base/index.ts'
import { authLimits, isRoleOfMany } from '../../execution/codec.ts'
import type { InviteArgs } from '../../execution/codec.ts'
import type { InviteOptions } from './trust.ts'

const inviteTtlMs = 3_600_000

/** Fills in the defaults. Throws `InvalidArgument`. */
export function inviteRequestOf(options: InviteOptions): Omit<InviteArgs, 'hash' | 'key'> {
  const { user, service, role = '', learner = false } = options
  if (user !== undefined && service !== undefined) throw invalid('an invite is for a user or for a service, not both')
  if (service !== undefined && !isServiceName(service)) throw invalid(`"${service}" is not NAMESPACE/NAME`)
  if (service !== undefined && isRoleOfMany(service))
    throw invalid(`"${service}" is the role of all ${service.split('/')[1]}s of that namespace: choose another name`)
  if (user?.includes('/') === true) throw invalid('a name with a slash is a service: use service in place of user')
  // Check now: the state machine would create the invite and reject the name only later.
  if (utf8(user ?? '').length > authLimits.nameBytes)
    throw invalid(`the name of a user has at most ${authLimits.nameBytes} bytes`)
  const kind = user === undefined ? (service === undefined ? 'member' : 'service') : 'user'
  const isEndless = kind === 'service'
  const { uses = isEndless ? 0 : 1 } = options
  const ttlMs = options.ttlMs ?? (isEndless ? 0 : inviteTtlMs)
  return { kind, name: user ?? service ?? '', uses, ttlMs, role, learner }
}

/** Whether an invite admits a service for ever and any number of times. */
export function isStandingInvite({ kind, uses, ttlMs }: Pick<InviteArgs, 'kind' | 'uses' | 'ttlMs'>): boolean {
  return kind === 'service' && uses === 0 && ttlMs === 0
}

function invalid(why: string): NitroError {
  return new NitroError('InvalidArgument', why)
}
