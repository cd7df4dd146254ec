/**
 * etcd's Cluster service, which lists, adds, updates, promotes and removes members. It reports their consensus ids, and
 * the names and addresses from the member table.
 */
import { isNitroError } from '../../../../../base/index.ts'
import type { MemberInfo } from '../../../../api/index.ts'
import type { Backend, EtcdNodeFor } from '../node/backend.ts'
import type { CallContext } from '../rpc/call.ts'
import { refuse } from '../rpc/errors.ts'
import { service, unary } from '../rpc/methods.ts'
import type { Method } from '../rpc/methods.ts'
import type { Decoded, Encodable } from '../schema/index.ts'

type Members = readonly Encodable<'Member'>[]

export function clusterService(backend: Backend): readonly Method[] {
  const cluster = new ClusterService(backend)
  return service('etcdserverpb.Cluster', [
    unary('MemberAdd', ['MemberAddRequest', 'MemberAddResponse'], ['/v3/cluster/member/add'], (request, call) =>
      backend.act(call, 'addMember', request.peerURLs.join(' '), () => cluster.add(request, call)),
    ),
    unary(
      'MemberRemove',
      ['MemberRemoveRequest', 'MemberRemoveResponse'],
      ['/v3/cluster/member/remove'],
      (request, call) => backend.act(call, 'removeMember', String(request.ID), () => cluster.remove(request, call)),
    ),
    unary(
      'MemberUpdate',
      ['MemberUpdateRequest', 'MemberUpdateResponse'],
      ['/v3/cluster/member/update'],
      (request, call) => backend.act(call, 'updateMember', String(request.ID), () => cluster.update(request, call)),
    ),
    unary('MemberList', ['MemberListRequest', 'MemberListResponse'], ['/v3/cluster/member/list'], (request, call) =>
      cluster.list(request, call),
    ),
    unary(
      'MemberPromote',
      ['MemberPromoteRequest', 'MemberPromoteResponse'],
      ['/v3/cluster/member/promote'],
      (request, call) => backend.act(call, 'promoteMember', String(request.ID), () => cluster.promote(request, call)),
    ),
  ])
}

class ClusterService {
  private readonly backend: Backend

  constructor(backend: Backend) {
    this.backend = backend
  }

  async list(
    { linearizable }: Decoded<'MemberListRequest'>,
    call: CallContext,
  ): Promise<Encodable<'MemberListResponse'>> {
    if (linearizable) await this.backend.barrier(call.timeoutMs)
    return this.answer(await this.backend.nodeFor(call), call)
  }

  async add(
    { peerURLs, isLearner }: Decoded<'MemberAddRequest'>,
    call: CallContext,
  ): Promise<Encodable<'MemberAddResponse'>> {
    const node = await this.nodeForRoot(call)
    const address = addressOf(peerURLs, call)
    const { timeoutMs } = call
    const { admin } = node
    const taken = (await admin.members()).some((member) => member.address === address)
    if (taken) throw refuse('peerUrlExists')
    const name = reservedName(address)
    await admin.addMember(name, address, { learner: isLearner, timeoutMs })
    await this.backend.barrier(timeoutMs)
    const { header, members } = await this.answer(node, call)
    const added = (await admin.members()).find((member) => member.name === name)
    if (added === undefined) throw refuse('memberNotFound')
    return { header, member: memberOf(added, call), members }
  }

  async remove({ ID }: Decoded<'MemberRemoveRequest'>, call: CallContext): Promise<Encodable<'MemberRemoveResponse'>> {
    const node = await this.nodeForRoot(call)
    const { timeoutMs } = call
    const name = await this.nameOf(node, ID, timeoutMs)
    const before = await node.admin.members()
    try {
      await node.admin.removeMember(name, { timeoutMs })
    } catch (error) {
      const lacksVoter = before.some(({ role, connected }) => role === 'voter' && !connected)
      const isUnhealthy = lacksVoter && isNitroError(error, 'UnsafeMembershipChange')
      throw isUnhealthy ? refuse('unhealthy') : error
    }
    if (ID === this.backend.position().id) {
      // This node is stopping, and can read nothing any more.
      const members = before.filter(({ id }) => id !== ID).map((member) => memberOf(member, call))
      return { header: this.backend.header(), members }
    }
    await this.backend.barrier(timeoutMs)
    return this.answer(node, call)
  }

  async update(
    { ID, peerURLs }: Decoded<'MemberUpdateRequest'>,
    call: CallContext,
  ): Promise<Encodable<'MemberUpdateResponse'>> {
    const node = await this.nodeForRoot(call)
    const address = addressOf(peerURLs, call)
    const { timeoutMs } = call
    const name = await this.nameOf(node, ID, timeoutMs)
    try {
      await node.admin.updateMember(name, address, { timeoutMs })
    } catch (error) {
      throw isNitroError(error, 'InvalidArgument') ? refuse('peerUrlExists') : error
    }
    await this.backend.barrier(timeoutMs)
    return this.answer(node, call)
  }

  async promote(
    { ID }: Decoded<'MemberPromoteRequest'>,
    call: CallContext,
  ): Promise<Encodable<'MemberPromoteResponse'>> {
    const node = await this.nodeForRoot(call)
    const { timeoutMs } = call
    try {
      await node.admin.promoteMember(await this.nameOf(node, ID, timeoutMs), { timeoutMs })
    } catch (error) {
      throw isNitroError(error, 'InvalidArgument') ? refuse('notLearner') : error
    }
    await this.backend.barrier(timeoutMs)
    return this.answer(node, call)
  }

  /** Checks for root first, so that a caller that may not change members learns nothing about them. */
  private async nodeForRoot(call: CallContext): Promise<EtcdNodeFor> {
    await this.backend.requireRoot(call)
    return this.backend.nodeFor(call)
  }

  /** The name of a member. The leader makes the change, so this node must first know all members that the leader knows. */
  private async nameOf({ admin }: EtcdNodeFor, id: number, timeoutMs: number): Promise<string> {
    await this.backend.barrier(timeoutMs)
    const member = (await admin.members()).find((one) => one.id === id)
    if (member === undefined) throw refuse('memberNotFound')
    return member.name
  }

  private async answer(
    { admin }: EtcdNodeFor,
    call: CallContext,
  ): Promise<{ header: Encodable<'ResponseHeader'>; members: Members }> {
    const members = await admin.members()
    return { header: this.backend.header(), members: members.map((member) => memberOf(member, call)) }
  }
}

/** A member in etcd's form. As in etcd, a member that has not started has no name and no address for clients. */
function memberOf({ id, name, address, role, incarnation }: MemberInfo, { peer }: CallContext): Encodable<'Member'> {
  const hasStarted = incarnation !== ''
  const url = `${isEncrypted(peer) ? 'https' : 'http'}://${address}`
  return {
    ID: id,
    name: hasStarted ? name : '',
    peerURLs: [url],
    clientURLs: hasStarted ? [url] : [],
    isLearner: role === 'learner',
  }
}

/** Whether the caller uses TLS. Members accept peer connections in the same way as client connections. */
function isEncrypted(peer: object): boolean {
  return 'encrypted' in peer
}

/** The address in a member's URLs. Throws RpcError. */
function addressOf(urls: readonly string[], { peer }: CallContext): string {
  const [url = '', ...others] = urls
  const rest = url.replace(isEncrypted(peer) ? /^https?:\/\// : /^http:\/\//, '')
  const address = /^((?:\[[0-9a-fA-F:.]+\]|[^\s:/[\]]+):\d{1,5})\/?$/.exec(rest)?.[1]
  if (address === undefined || others.length > 0) throw refuse('badMemberUrls')
  return address
}

/** The name under which a member must be started if it was added by its address alone. */
function reservedName(address: string): string {
  return `member-${address.replaceAll(/[^\w.-]+/g, '-')}`.slice(0, 63)
}
