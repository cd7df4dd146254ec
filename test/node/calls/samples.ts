/** One sample of every control call, and a node to make them on. All samples in their order leave the users as they were. */
import { isBytes } from '../../../base/index.ts'
import { simulatedSharing } from '../../../src/testing/ports/secret-sharing.ts'
import { certificates } from '../trust/bft-world.ts'
import { World } from '../world.ts'

const bytes = new Uint8Array(64).fill(1)

/** The arguments of the public methods, by the names of their calls. */
export const methodSamples = {
  status: [],
  members: [],
  card: [],
  hash: [],
  watches: [],
  snapshot: [],
  changeMembers: [bytes],
  addMember: ['a', 'b:1'],
  promoteMember: ['b'],
  updateMember: ['b', 'b:1'],
  replaceMember: ['b'],
  removeMember: ['b'],
  transferLeadership: ['a'],
  newDrawKey: [],
  chooseState: ['a'],
  skipCall: [1, 0],
  finishUpgrade: [],
  clearAlarm: [],
  'auth.enable': [],
  'auth.status': [],
  'auth.userAdd': ['bob', { noPassword: true }],
  'auth.userChangePassword': ['eve', 'another'],
  'auth.roleAdd': ['team'],
  'auth.roleGrantPermission': ['team', { access: 'read', key: 'a', rangeEnd: 'b' }],
  'auth.userGrantRole': ['bob', 'team'],
  'auth.userGet': ['ada'],
  'auth.userList': [],
  'auth.roleGet': ['team'],
  'auth.roleList': [],
  'auth.who': ['no token'],
  'auth.allows': ['ada', 'read', 'a'],
  'auth.namespaceKey': ['shop'],
  'auth.userRevokeRole': ['bob', 'team'],
  'auth.roleRevokePermission': ['team', 'a', 'b'],
  'auth.roleDelete': ['team'],
  'auth.userDelete': ['bob'],
  'trust.status': [],
  'trust.invite': [{ user: 'ada', ttlMs: 60_000 }],
  'trust.invites': [],
  'trust.revoke': [99],
  'trust.devices': ['ada'],
  'trust.revokeDevice': ['ada', '7'],
  'trust.require': [false],
  'trust.replaceAuthority': [],
  'auth.disable': [],
}

/** The parameters of the calls that have no public method. */
export const protocolSamples = {
  memberHistory: {},
  join: { name: 'b', address: 'b:1', incarnation: bytes.subarray(0, 16) },
  'auth.authenticate': { user: 'ada', password: 'secret' },
  'auth.login': { as: 'ada' },
  'auth.logout': { token: 't' },
  'auth.challenge': {},
  'auth.owner': { member: 'a', signature: bytes },
  'auth.deviceChallenge': { publicKey: bytes },
  'auth.deviceLogin': { publicKey: bytes, challenge: 'c', signature: bytes },
  'auth.deviceSigns': { publicKey: bytes, challenge: 'c', signature: bytes },
  'auth.deviceAdd': { publicKey: bytes, invite: 'i' },
  'auth.enter': { login: 1 },
  'auth.lapsed': {},
  'auth.leave': { login: 1 },
  'trust.enter': { number: 99, secret: bytes, publicKey: bytes },
  'trust.renew': { publicKey: bytes },
  'trust.certify': { user: 'ada' },
  'trust.addKey': { key: bytes },
  'trust.signing': {},
  'trust.revocations': { known: bytes },
  'trust.authorities': {},
  'trust.rotation': {},
  'trust.rotate': {},
  'trust.switchAuthority': { epoch: 99, force: false },
  'trust.retireAuthority': { epoch: 99 },
}

/** Makes a call on a client or a node. Returns its error or the shape of its result; undefined if there is no such method. */
export async function outcomeOf(target, name, given) {
  const [method, group = 'admin'] = name.split('.').toReversed()
  if (target[Array.isArray(given) ? group : 'call'] === undefined) return undefined
  try {
    const result = await (Array.isArray(given) ? target[group][method](...given) : target.call(name, given))
    if (name === 'status') return `the status of ${result.name}`
    if (result?.[Symbol.asyncIterator] === undefined) return shapeOf(result)
    const chunks = []
    for await (const chunk of result) chunks.push(chunk)
    return shapeOf(chunks)
  } catch (error) {
    return `${error.code}: ${error.message}`
  }
}

function shapeOf(value) {
  if (isBytes(value)) return 'bytes'
  if (Array.isArray(value)) return `[${value.slice(0, 1).map(shapeOf).join()}]`
  return typeof value === 'object' && value !== null ? `{ ${Object.keys(value).sort().join(', ')} }` : String(value)
}

/** Gives a node an authority, and the users root and ada. Authentication stays disabled. */
export async function addUsers(node) {
  await node.ready()
  for (const user of ['root', 'ada']) await node.auth.userAdd(user, { password: 'secret' })
  await node.auth.userGrantRole('root', 'root')
  await node.trust.invite({ user: 'ada' })
}

export class CallsWorld extends World {
  override certificates = certificates
  override sharing = () => simulatedSharing()

  async node(options = {}) {
    const node = await this.open('a', { consensus: 'raft', ...options })
    await addUsers(node)
    return node
  }

  [Symbol.dispose]() {
    this.stop()
  }
}
