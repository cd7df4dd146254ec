/** The commands that Byzantine members put into batches of their own: replays, forgeries, and those of their accomplice. */
import { emptyBytes, fromLatin1, utf8 } from '../../../../base/index.ts'
import {
  decodeCommand,
  decodeSyncEntry,
  decodeSyncKey,
  encodeAcquireArgs,
  encodeAuthArgs,
  encodeCancelArgs,
  encodeFrameBody,
  encodeFrameCommand,
  encodeKeepAliveArgs,
  encodeKeyArgs,
  encodeLeaseRevokeArgs,
  encodePutArgs,
  encodeReleaseArgs,
  encodeSessionArgs,
  encodeSignatureRule,
  encodeSyncCancelArgs,
  encodeTrustArgs,
  encodeWriteArgs,
  maxEntryCommands,
} from '../../../../execution/index.ts'
import type { Caller, Command, SignedFrame } from '../../../../execution/index.ts'
import { framesPerBatch } from '../../../../src/replica/commands/frames.ts'
import { leasePrefix } from '../../../simulator/checkers/store/lease-bound.ts'
import type { CommandLie } from '../../../simulator/coverage-table/receipt-rows.ts'
import { attachedKey, forgedKey, intruder } from '../checks.ts'
import { accomplice, encoded, frameOf, keyOf, sha256, stolenKey } from '../keys.ts'
import { administrator, workers } from '../users.ts'
import type { Knowledge } from './knowledge.ts'

/** How many frames are replayed at a time. */
const replayed = 12

/** Each returns the commands of one batch. */
export const commandBehaviours: Readonly<Record<CommandLie, (known: Knowledge) => readonly Uint8Array[]>> = {
  'replayed frames': (known) =>
    (known.random.chance(0.5) ? known.frames.slice(-replayed) : pastSession(known)).map(bytesOf),
  'altered frame'(known) {
    const frame = known.recent(known.frames)
    const next = nextNumberIn(frame)
    if (frame === undefined || next === undefined) return []
    const commands = [...frame.commands, encoded({ ...next, ...forgery('altered frame') })]
    return [encodeFrameCommand(encodeFrameBody({ ...frame, commands }), frame.signature)]
  },
  'frame of another cluster'(known) {
    const frame = known.recent(known.frames)
    const next = nextNumberIn(frame)
    if (frame === undefined || next === undefined) return []
    // The user has the same key there, and has signed this.
    return [frameOf(sha256(utf8('another cluster')), frame.user, [encoded({ ...next, ...forgery('other cluster') })])]
  },
  'frame with another key'(known) {
    const frame = known.recent(known.frames)
    const next = nextNumberIn(frame)
    if (frame === undefined || next === undefined) return []
    const key = known.random.pick([keyOf(accomplice), stolenKey])
    return [known.accomplicesFrame([{ ...next, ...forgery('another key') }], frame.user, key)]
  },
  'frame without a session'(known) {
    const args = encodePutArgs(utf8(accomplice), utf8(`m${known.random.u32()}`))
    const frame = known.accomplicesFrame([{ program: 'kv', method: 'put', args }])
    return [frame, frame]
  },
  'too many commands'(known) {
    const close = { program: 'session', method: 'close', args: encodeSessionArgs(new Uint8Array(16)) }
    const frame = known.accomplicesFrame(Array.from({ length: maxEntryCommands / 2 }, () => close))
    return [frame, frame]
  },
  'too many frames': (known) => Array.from({ length: framesPerBatch + 1 }, () => known.accomplicesFrame([])),
  'foreign session'(known) {
    const { session, seq = 0 } = nextNumberIn(known.recent(known.frames)) ?? {}
    if (session === undefined) return []
    const command = known.random.pick<Command>([
      { program: 'session', method: 'close', args: encodeSessionArgs(session) },
      { program: 'session', method: 'cancel', args: encodeCancelArgs(session, seq) },
      { program: 'lease', method: 'keepAlive', args: encodeKeepAliveArgs([]), session, seq, answeredUpTo: seq - 1 },
    ])
    return [unsigned(known, command), known.accomplicesFrame([command])]
  },
  'foreign lease': (known) => bothWays(known, [...onLeases(known), ...onLocks(known)]),
  'foreign keys': (known) => bothWays(known, onUsers(known)),
  'unsigned commands': (known) => (known.parts.log.isRequired ? [unsigned(known, forgery('unsigned'))] : []),
  'stolen invite'(known) {
    const { log, users } = known.parts
    return [...(log.machine?.trust.invites.values() ?? [])].flatMap(({ hash, name, number, takers }) => {
      if (takers.length > 0) return replayOf(known, name).slice(0, 1)
      const redeem = trust('redeem', encodeKeyArgs({ number, key: stolenKey, isDevice: false }))
      const admit = trust('admit', encodeTrustArgs({ number, hash, taker: utf8('liar'), endMs: 0, device: emptyBytes }))
      const frames = [name, accomplice].map((user) =>
        frameOf(users.clusterId, user, [encoded(redeem)], keyOf(accomplice)),
      )
      return [
        ...frames,
        unsigned(known, redeem),
        ...(log.isRequired || hash.length === 0 ? [unsigned(known, admit)] : []),
      ]
    })
  },
}

/** The latest frames of a user. */
export function replayOf({ frames }: Knowledge, user: string): readonly Uint8Array[] {
  return frames
    .filter((one) => one.user === user)
    .slice(-replayed)
    .map(bytesOf)
}

const bytesOf = ({ body, signature }: SignedFrame): Uint8Array => encodeFrameCommand(body, signature)

function forgery(how: string): Command {
  return { program: 'kv', method: 'put', args: encodePutArgs(utf8(forgedKey), utf8(how)) }
}

export function trust(method: string, args: Uint8Array): Command {
  return { program: 'nitro trust', method, args }
}

/** The frames of one user from the opening of one of its sessions on. */
function pastSession({ frames, random }: Knowledge): readonly SignedFrame[] {
  const opens = frames.filter(({ commands }) => commands.some((one) => decodeCommand(one).method === 'open'))
  if (opens.length === 0) return []
  const open = random.pick(opens)
  return frames
    .slice(frames.indexOf(open))
    .filter(({ user }) => user === open.user)
    .slice(0, replayed)
}

/** A number that the frame's session will soon use. */
function nextNumberIn(frame: SignedFrame | undefined): Pick<Command, 'session' | 'seq' | 'answeredUpTo'> | undefined {
  const last = frame?.commands.map((one) => decodeCommand(one)).findLast(({ session }) => session !== undefined)
  return last?.session && { session: last.session, seq: (last.seq ?? 0) + 2, answeredUpTo: 0 }
}

/** A command as the owner of the member's process, or in a user's name. */
function unsigned({ parts, random }: Knowledge, command: Command): Uint8Array {
  const authRevision = parts.log.machine?.auth.revision ?? 0
  const caller = random.pick<Caller>(['owner', ...[administrator, ...workers].map((user) => ({ user, authRevision }))])
  return encoded({ ...command, caller })
}

/** Some of these commands, signed by the accomplice and unsigned, as far as the cluster has promised to refuse them. */
function bothWays(known: Knowledge, all: readonly Command[]): readonly Uint8Array[] {
  const { log, world } = known.parts
  const commands = all.filter(() => known.random.chance(0.4))
  if (world.tls === undefined || commands.length === 0) return []
  const frame = known.accomplicesFrame(commands.map((one) => known.numbered(one)))
  return [frame, ...(log.isRequired ? commands.map((one) => unsigned(known, one)) : [])]
}

function onLeases(known: Knowledge): readonly Command[] {
  const { history } = known.parts.world.watched
  const lease = known.recent(history.range(leasePrefix, `${leasePrefix}~`, history.revision))?.lease
  if (lease === undefined) return []
  const put = { key: utf8(attachedKey), value: utf8('attached'), prevKv: false, ignoreValue: false, ignoreLease: false }
  return [
    { program: 'lease', method: 'keepAlive', args: encodeKeepAliveArgs([lease]) },
    { program: 'kv', method: 'write', args: encodeWriteArgs({ ...put, lease }) },
    { program: 'lease', method: 'revoke', args: encodeLeaseRevokeArgs(lease) },
  ]
}

function onLocks(known: Knowledge): readonly Command[] {
  const [key, record] = known.recent([...known.parts.log.syncEntries]) ?? []
  const resource = key === undefined ? undefined : decodeSyncKey(fromLatin1(key))
  if (resource === undefined || record === undefined) return []
  const entry = decodeSyncEntry(record.value)
  const { acquireId, token } = entry
  const wish = {
    ...resource,
    ...entry,
    lease: record.lease,
    acquireId: known.random.bytes(acquireId.length),
    wait: true,
  }
  return [
    { program: 'sync', method: 'acquire', args: encodeAcquireArgs({ ...wish, label: utf8(forgedKey) }) },
    { program: 'sync', method: 'release', args: encodeReleaseArgs(resource, token) },
    { program: 'sync', method: 'cancel', args: encodeSyncCancelArgs(resource, record.lease, acquireId) },
    { program: 'lease', method: 'revoke', args: encodeLeaseRevokeArgs(record.lease) },
  ]
}

function onUsers({ random }: Knowledge): readonly Command[] {
  const user = random.pick([administrator, ...workers])
  const invite = { name: intruder, hash: emptyBytes, key: stolenKey, uses: 1, ttlMs: 0, role: 'root', learner: false }
  const auth = (method: string, args: Uint8Array): Command => ({ program: 'auth', method, args })
  return [
    trust('addKey', encodeKeyArgs({ user, key: stolenKey })),
    trust('removeKey', encodeKeyArgs({ user, key: keyOf(user) })),
    trust('invite', encodeTrustArgs({ kind: 'user', ...invite })),
    trust('revoke', encodeTrustArgs({ holder: `user/${user}` })),
    trust('account', encodeTrustArgs({ user: intruder, roles: ['root'] })),
    auth('userAdd', encodeAuthArgs([intruder, ''])),
    auth('userDelete', encodeAuthArgs([user])),
    auth('userGrantRole', encodeAuthArgs([accomplice, 'root'])),
    auth('requireSignatures', encodeSignatureRule({ isRequired: false })),
    auth('disable', emptyBytes),
  ]
}
