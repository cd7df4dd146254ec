/** etcd's Maintenance service: the status, hashes and snapshot of one node, alarms, and leadership transfer. */
import { utf8 } from '../../../../../base/index.ts'
import type { Sha256 } from '../../../../../base/index.ts'
import type { KvEntry } from '../../../../../execution/codec.ts'
import type { Backend } from '../node/backend.ts'
import type { CallContext } from '../rpc/call.ts'
import { refuse } from '../rpc/errors.ts'
import { answerAlarm, noSpaceMembers, waitForRoom } from './alarms.ts'
import { readPages } from './kv-range.ts'
import { service, stream, unary } from '../rpc/methods.ts'
import type { Method } from '../rpc/methods.ts'
import { etcdToStore, storeToEtcd } from '../schema/revision.ts'
import type { Decoded, Encodable } from '../schema/index.ts'
import { sendSnapshot } from './snapshot.ts'

/** The version of etcd's API that the gateway implements. Clients refuse servers whose version is too old: kubeadm 1.34.3 wants 3.5.24. */
export const etcdVersion = '3.5.30'

/** The compact revision that etcd reports if nothing was ever compacted. */
const neverCompacted = -1

export function maintenanceService(backend: Backend): readonly Method[] {
  const maintenance = new MaintenanceService(backend)
  return service('etcdserverpb.Maintenance', [
    unary('Alarm', ['AlarmRequest', 'AlarmResponse'], ['/v3/maintenance/alarm'], (request, call) =>
      answerAlarm(backend, request, call),
    ),
    unary('Status', ['StatusRequest', 'StatusResponse'], ['/v3/maintenance/status'], () => maintenance.status()),
    unary('Defragment', ['DefragmentRequest', 'DefragmentResponse'], ['/v3/maintenance/defragment'], (_request, call) =>
      maintenance.defragment(call),
    ),
    unary('Hash', ['HashRequest', 'HashResponse'], [], (_request, call) => maintenance.hash(call)),
    unary(
      'HashKV',
      ['HashKVRequest', 'HashKVResponse'],
      ['/v3/maintenance/hash', '/v3/maintenance/hashkv'],
      (request, call) => maintenance.hashKv(request, call),
    ),
    stream('Snapshot', ['SnapshotRequest', 'SnapshotResponse'], ['/v3/maintenance/snapshot'], (_request, call) =>
      sendSnapshot(backend, call, etcdVersion),
    ),
    unary(
      'MoveLeader',
      ['MoveLeaderRequest', 'MoveLeaderResponse'],
      ['/v3/maintenance/transfer-leadership'],
      (request, call) =>
        backend.act(call, 'transferLeadership', String(request.targetID), () => maintenance.moveLeader(request, call)),
    ),
  ])
}

class MaintenanceService {
  private readonly backend: Backend

  constructor(backend: Backend) {
    this.backend = backend
  }

  async status(): Promise<Encodable<'StatusResponse'>> {
    const status = this.backend.status()
    const { commitIndex, appliedIndex, term, role, space } = status
    const { leaderId } = this.backend.position()
    // At least 1, because clients divide by this size.
    const dbSize = Math.max(1, space?.bytes ?? 0)
    const alarms = noSpaceMembers(status).map((id) => `memberID:${id} alarm:NOSPACE `)
    return {
      header: this.backend.header(),
      version: etcdVersion,
      dbSize,
      dbSizeInUse: dbSize,
      dbSizeQuota: space?.quotaBytes,
      leader: leaderId,
      raftIndex: commitIndex,
      raftTerm: term,
      raftAppliedIndex: appliedIndex,
      errors: leaderId === 0 ? [refuse('noLeader').message, ...alarms] : alarms,
      isLearner: role === 'learner',
    }
  }

  /** The storage compacts itself, so this only waits for it while members are short of room. */
  async defragment(call: CallContext): Promise<Encodable<'DefragmentResponse'>> {
    await this.backend.requireRoot(call)
    await waitForRoom(this.backend, call)
    return { header: this.backend.header() }
  }

  async hash(call: CallContext): Promise<Encodable<'HashResponse'>> {
    const { admin } = await this.backend.nodeFor(call)
    const { hash, revision } = await admin.hash()
    return { header: this.backend.header(revision), hash: Number.parseInt(hash.slice(0, 8), 16) }
  }

  /** A hash over all records at a revision. It is the same on every member, even if members keep different amounts of history. */
  async hashKv(
    { revision: requested }: Decoded<'HashKVRequest'>,
    call: CallContext,
  ): Promise<Encodable<'HashKVResponse'>> {
    await this.backend.requireRoot(call)
    const { timeoutMs } = call
    const { engine } = await this.backend.nodeFor(call)
    const newest = this.backend.position().revision
    const revision = requested <= 0 ? newest : etcdToStore(requested)
    const options = { consistency: 'committed', timeoutMs } as const
    if (revision > newest) throw refuse('futureRevision')
    const compacted = await this.backend.compactRevision(options)
    if (revision < compacted) throw refuse('compacted')
    const hash = this.backend.crypto.createSha256()
    if (revision > 0) {
      const all = { start: Uint8Array.of(1), fromKey: true, revision }
      for await (const { records } of readPages(engine, all, options))
        for (const record of records) hashRecord(hash, record)
    }
    return {
      header: this.backend.header(),
      hash: Buffer.from(hash.digest()).readUInt32BE(0),
      compact_revision: compacted === 0 ? neverCompacted : storeToEtcd(compacted),
      hash_revision: storeToEtcd(revision),
    }
  }

  async moveLeader(
    { targetID }: Decoded<'MoveLeaderRequest'>,
    call: CallContext,
  ): Promise<Encodable<'MoveLeaderResponse'>> {
    await this.backend.requireRoot(call)
    const { admin } = await this.backend.nodeFor(call)
    const { id, leaderId } = this.backend.position()
    if (id !== leaderId) throw refuse('notLeader')
    const target = (await admin.members()).find((member) => member.id === targetID)
    if (target === undefined || target.role !== 'voter') throw refuse('badTransferee')
    await admin.transferLeadership(target.name, { timeoutMs: call.timeoutMs })
    return { header: this.backend.header() }
  }
}

function hashRecord(hash: Sha256, record: KvEntry): void {
  const { key, value, createRevision, modRevision, version, lease } = record
  hash.update(utf8(`${key.length},${value.length},${createRevision},${modRevision},${version},${lease};`))
  hash.update(key)
  hash.update(value)
}
