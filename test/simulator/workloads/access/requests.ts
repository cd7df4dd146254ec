/** The requests that holders of credentials try: every row of the table of control calls, and puts and reads. */
import { utf8 } from '../../../../base/index.ts'
import type { Client } from '../../../../src/client/index.ts'
import { controlCalls } from '../../../../src/wire/index.ts'
import type { CallParams, CallRow, ControlCalls } from '../../../../src/wire/index.ts'
import type { Need } from '../../checkers/access/model.ts'
import { keyOf } from './account.ts'
import type { Account } from './account.ts'

/** Every client has this method, although it is not public. */
export interface CallingClient extends Client {
  call(method: string, params: CallParams): Promise<unknown>
}

export interface AccessRequest {
  readonly name: string
  readonly need: Need
  /** Whether success could disturb the run. Such a request is made only when it must be refused. */
  readonly isHarmful?: boolean
  /** The errors of the handler, which show that the request has passed the check of access. */
  readonly ownErrors?: readonly string[]
  send(client: CallingClient, account: Account): Promise<unknown>
}

interface Sample extends Partial<Pick<AccessRequest, 'need' | 'isHarmful' | 'ownErrors' | 'send'>> {
  readonly params?: CallParams
}

const name = 'absent'
const key = utf8(name)
const absent: Sample = { params: { name, to: name, role: name, device: '1', address: `${name}:1` } }
const lookUpErrors = ['UserNotFound', 'UserExists', 'RoleNotFound']
const handlerErrors = [...lookUpErrors, 'MemberUnknown', 'NotFound', 'InvalidArgument', 'Conflict']

/** A row that is missing here is tried without parameters. If it is a change, it counts as harmful. */
const samples: { readonly [Name in keyof ControlCalls]?: Sample } = {
  snapshot: { send: firstChunk },
  changeMembers: {},
  addMember: {},
  promoteMember: absent,
  updateMember: absent,
  removeMember: absent,
  replaceMember: absent,
  transferLeadership: absent,
  chooseState: {},
  skipCall: {},
  'auth.enable': {},
  'auth.status': { need: 'user' },
  'auth.userAdd': { params: { name: 'root', noPassword: true } },
  'auth.userDelete': absent,
  'auth.userChangePassword': { params: { name, password: name } },
  'auth.userGrantRole': absent,
  'auth.userRevokeRole': absent,
  'auth.userGet': absent,
  'auth.roleAdd': { params: { name: 'forbidden' }, isHarmful: true },
  'auth.roleDelete': absent,
  'auth.roleGet': absent,
  'auth.roleGrantPermission': { params: { name, access: 'read', key } },
  'auth.roleRevokePermission': { params: { name, key } },
  'auth.who': { need: 'user', ownErrors: [], send: ({ auth }, { token = name }) => auth.who(token) },
  'auth.allows': { params: { user: 'root', access: 'read', key } },
  'auth.namespaceKey': { params: { namespace: name } },
  'trust.invite': { params: { user: 'forbidden' }, isHarmful: true },
  'trust.revoke': { params: { number: 999_999 } },
  'trust.devices': absent,
  'trust.revokeDevice': absent,
  'trust.require': { params: { required: true }, isHarmful: true },
  'trust.renew': { need: 'user', ownErrors: [], params: { publicKey: new Uint8Array(32) } },
  'trust.switchAuthority': { params: { epoch: 99, force: false } },
  'trust.retireAuthority': { params: { epoch: 99 } },
}

async function firstChunk({ admin }: CallingClient): Promise<void> {
  const chunks = admin.snapshot({ timeoutMs: 2_000 })[Symbol.asyncIterator]()
  await chunks.next()
  await chunks.return?.()
}

function requestOf([call, { kind, privilege }]: [string, CallRow]): AccessRequest {
  const sample = samples[call as keyof ControlCalls]
  return {
    name: call,
    need: privilege === 'delegated' ? 'root' : privilege,
    isHarmful: sample === undefined && kind === 'change' && privilege !== 'nobody',
    // A delegated handler reads its parameters before the state machine checks the caller.
    ownErrors: privilege === 'delegated' ? lookUpErrors : handlerErrors,
    send: (client) => client.call(call, sample?.params ?? {}),
    ...sample,
  }
}

export const callRequests: readonly AccessRequest[] = Object.entries<CallRow>({ ...controlCalls }).map(requestOf)

export const keyRequests: readonly AccessRequest[] = [
  { name: 'put', need: 'key', send: ({ store }, one) => store.put(keyOf(one), String(one.endings.length)) },
  { name: 'read', need: 'key', send: ({ store }, one) => store.get(keyOf(one)) },
  {
    name: 'committed read',
    need: 'key',
    send: ({ store }, one) => store.get(keyOf(one), { consistency: 'committed' }),
  },
]
