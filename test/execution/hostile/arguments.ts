/** For each row of the dispatch tables, a function that makes well-formed arguments. It looks at the state, so that they often succeed. */
import { concatBytes, emptyBytes, encodeValue, fromLatin1, latin1, utf8 } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import { readClusterId, readMemberIds } from '../../../execution/format/member-table.ts'
import { encodeBuryArgs, encodeStreamRemove, encodeStreamSet } from '../../../execution/format/stream-set-codec.ts'
import { encodeAppendArgs, encodeMoveArgs } from '../../../execution/format/stream-codec.ts'
import { encodeUpdateArgs } from '../../../execution/format/update-codec.ts'
import * as codec from '../../../execution/index.ts'
import { encodeOffer } from '../../../src/replica/members/offers.ts'
import { counterModule } from '../../support/wasm.ts'
import { anySignature } from '../bft-harness.ts'
import { resource } from '../sync-harness.ts'

const counter = counterModule()
const none = () => emptyBytes

/** `any` is an `Inputs`, and `maker` the id of the member that sends the command. */
export function argumentsFor(any, machine, maker) {
  const revision = () => any.number(0, machine.revision, Math.max(0, machine.revision - 5))
  const lease = () => any.number(1, 2, 3)
  const common = { any, machine, maker, revision, lease, value: () => any.bytes('', 'one', 'two') }
  const parts = { streams: streams(common), documents: documents(common), draws: draws(common) }
  return {
    ...parts,
    kv: kv(common, parts.streams.commands),
    system: system(common, { ...parts.documents.commands, ...parts.draws.commands }),
    session: session(common),
    lease: leases(common),
    sync: sync(common),
    auth: auth(common),
    trust: trust(common),
    modules: modules(common),
    cluster: cluster(common),
  }
}

function kv({ any, machine, revision, lease, value }, ofStreams) {
  const key = () => any.bytes('a', 'b', 'c', 'd/1', 'd/2', 'counter/visits')
  const range = () => ({ start: key(), ...any.pick({}, {}, { end: key() }, { fromKey: true }) })
  const rarely = (...names) => Object.fromEntries(names.map((name) => [name, any.flag(0.15)]))
  const put = () => ({
    key: key(),
    value: value(),
    lease: any.pick(0, 0, lease()),
    ...rarely('prevKv', 'ignoreValue', 'ignoreLease'),
  })
  const remove = () => ({ range: range(), ...rarely('prevKv') })
  const request = () => ({
    ...range(),
    ...rarely('reverse', 'keysOnly', 'countOnly'),
    limit: any.number(0, 2),
    revision: revision(),
    sort: any.pick('key', 'value', 'mod', 'create', 'version'),
    maxModRevision: revision(),
  })
  const condition = () => ({
    target: any.pick('value', 'version', 'create', 'mod', 'lease', 'exists', 'held', 'unchanged'),
    ...{
      range: range(),
      relation: any.pick('=', '!=', '<', '>'),
      value: value(),
      number: revision(),
      exists: any.flag(),
    },
    ...{ grant: grantOf(any, machine), document: any.bytes('note'), created: revision(), revision: revision() },
  })
  const operation = () =>
    any.pick(
      () => ({ kind: 'put', ...put() }),
      () => ({ kind: 'delete', ...remove() }),
      () => ({ kind: 'range', request: request() }),
      () => ({ kind: 'txn', txn: txn() }),
      ...['append', 'move'].map((method) => () => ({ kind: 'stream', method, args: ofStreams[method]() })),
    )()
  const txn = () => ({
    conditions: any.list(2, condition),
    success: any.list(3, operation),
    failure: any.list(3, operation),
  })
  return {
    commands: {
      put: () => codec.encodePutArgs(key(), value()),
      delete: () => codec.encodeDeleteArgs(range()),
      write: () => codec.encodeWriteArgs(put()),
      remove: () => codec.encodeRemoveArgs(remove()),
      txn: () => codec.encodeTxnArgs(txn()),
      compact: () => codec.encodeCompactArgs(revision()),
    },
    queries: {
      get: key,
      range: () => codec.encodeRangeArgs(request()),
      history: () => codec.encodeHistoryArgs({ key: key() }),
    },
  }
}

function session({ any, machine }) {
  const id = () => any.filled(16)
  return {
    commands: {
      open: () =>
        machine.sessionUses === undefined
          ? id()
          : concatBytes([id(), codec.encodeCompactArgs(any.number(machine.sessionUses))]),
      close: id,
      cancel: () => concatBytes([id(), codec.encodeCompactArgs(any.number(1, 500))]),
    },
    queries: {},
  }
}

function leases({ any, lease }) {
  return {
    commands: {
      grant: () => codec.encodeLeaseGrantArgs(any.number(0, 1, 2, 3), any.number(1_000, 600_000)),
      revoke: () => codec.encodeLeaseRevokeArgs(lease()),
      keepAlive: () => codec.encodeKeepAliveArgs(any.list(3, lease)),
    },
    queries: { timeToLive: () => codec.encodeTimeToLiveArgs(lease(), true), list: none },
  }
}

function grantOf(any, machine) {
  const at = { ...resource('', any.number(1) % 256), name: any.bytes('door') }
  const answer = codec.decodeResult(machine.query('sync', 'inspect', codec.encodeInspectArgs(at)))
  const [holder] = answer.ok ? codec.decodeInspectResult(answer.payload).holders : []
  return { ...at, token: any.number(holder?.token ?? 0) }
}

function sync({ any, machine, lease, revision, value }) {
  const grant = () => grantOf(any, machine)
  const acquireId = () => (any.flag() ? any.filled(16) : any.random.bytes(16))
  return {
    commands: {
      acquire: () =>
        codec.encodeAcquireArgs({
          ...grant(),
          mode: any.pick('exclusive', 'shared'),
          capacity: any.number(2) >>> 0,
          lease: lease(),
          acquireId: acquireId(),
          wait: any.flag(0.8),
          maxHoldMs: any.number(0, 500),
          label: value(),
          value: value(),
        }),
      release: () => codec.encodeReleaseArgs(grant(), grant().token),
      cancel: () => codec.encodeSyncCancelArgs(grant(), lease(), acquireId()),
      proclaim: () => codec.encodeProclaimArgs(grant(), grant().token, value()),
      set: () =>
        codec.encodeSetArgs({
          ...grant(),
          ifRevision: any.pick(undefined, revision()),
          value: any.pick(undefined, value()),
        }),
    },
    queries: {
      inspect: () => codec.encodeInspectArgs(grant()),
      list: () => codec.encodeSyncListArgs({ kind: 1 }),
      cell: () => codec.encodeCellArgs(grant()),
    },
  }
}

function system({ any, machine }, cosignable) {
  const cosigned = () => {
    const method = any.pick('fold', 'hold', 'settle')
    const args = cosignable[method]()
    const membersVersion = any.number(codec.membersVersionOf(readMemberIds(machine.configuration)))
    const stateVersion = any.number(codec.stateVersionOf(machine, method, args))
    return codec.encodeCosigned({ method, membersVersion, stateVersion, args, signatures: [] })
  }
  return { commands: { activate: () => encodeOffer(machine.activation.offer), cosigned }, queries: {} }
}

function auth({ any, value }) {
  const user = () => any.bytes('root', 'ada')
  const role = () => any.bytes('root', 'staff')
  const [key, end] = [() => any.bytes('a'), () => any.bytes('z')]
  const of =
    (...parts) =>
    () =>
      codec.encodeAuthArgs(parts.map((part) => part()))
  const permission = () => ({ access: any.pick('read', 'write', 'readwrite'), key: key(), rangeEnd: end() })
  return {
    commands: {
      enable: of(() => any.filled(32)),
      disable: none,
      userAdd: of(user, value),
      userDelete: of(user),
      userChangePassword: of(user, value),
      userGrantRole: of(user, role),
      userRevokeRole: of(user, role),
      roleAdd: of(role),
      roleDelete: of(role),
      roleGrantPermission: () => codec.encodeGrantPermissionArgs(any.text('staff'), permission()),
      roleRevokePermission: of(role, key, end),
    },
    queries: { status: none, userList: none, roleList: none, userGet: of(user), roleGet: of(role) },
  }
}

function trust({ any, machine }) {
  const { authority, devices, invites, serial } = machine.trust
  const epoch = authority?.epoch ?? 0
  const key = () => any.filled(32)
  const seals = () => any.list(3, () => ({ keys: any.filled(64), secret: any.pick(emptyBytes, key()) }))
  const holder = () => any.text('user/ada', 'user/root', 'member/n1', 'member/a')
  const invite = () => any.number(...invites.keys())
  const endMs = () => any.number(0, machine.wallTime + 60_000)
  const fields = {
    found: () => ({
      epoch: any.number(epoch, epoch + 1),
      certificate: key(),
      key: key(),
      seals: seals(),
      required: any.flag(),
      signingKey: any.pick(emptyBytes, key()),
    }),
    seal: () => ({ epoch: any.number(epoch), seals: seals() }),
    invite: () => ({
      kind: any.pick('member', 'user', 'service'),
      name: any.text('ada', 'shop/cart'),
      hash: key(),
      uses: any.number(0, 1, 3),
      ttlMs: any.number(0, 60_000),
      role: any.text('', 'staff'),
      learner: any.flag(),
    }),
    admit: (number = invite()) => ({
      number,
      hash: invites.get(number)?.hash ?? key(),
      taker: key(),
      endMs: endMs(),
      device: any.pick(emptyBytes, key()),
    }),
    issued: () => ({ holder: holder(), basis: any.number(0, serial), endMs: endMs() }),
    revoke: () => any.pick({ holder: holder() }, { invite: invite() }),
    require: () => ({ required: any.flag() }),
    device: () => ({ id: any.pick(key(), ...[...devices.keys()].map((id) => fromLatin1(id))) }),
    account: () => ({ user: any.text('ada'), roles: any.list(2, () => any.text('staff')) }),
  }
  return { commands: encoded(fields, encodeValue), queries: {} }
}

const encoded = (fields, encode) =>
  Object.fromEntries(Object.entries(fields).map(([method, make]) => [method, () => encode(make())]))

/** Opens a document as a client would. That must work whatever the log has accepted. */
function openDocument(machine, replica) {
  const answer = codec.decodeResult(machine.query('nitro documents', 'read', codec.encodeDocumentRead(utf8('note'), 0)))
  const isNitro = machine.documents.find('note')?.kind === codec.documentKinds.nitro
  const { base, updates = [] } = isNitro ? codec.decodeDocumentState(answer.payload) : {}
  const options = { replica, wallMs: () => machine.wallTime }
  const doc = base?.document.length > 0 ? Doc.decode(base.document, options) : new Doc(options)
  doc.applyAll(updates.map(({ update }) => update))
  return doc
}

function documents({ any, machine, lease, revision, value }) {
  const either = () => any.bytes('note', 'yjs')
  const named = (name) => {
    const key = any.bytes(name)
    return { key, created: any.number(machine.documents.find(latin1(key))?.created ?? 0) }
  }
  const open = () => openDocument(machine, 1 + any.random.u32())
  const update = () => {
    const bytes = open().transact((doc) => {
      doc.text('body').insert(0, 'hello')
      if (any.flag()) doc.text('body').delete(1, doc.text('body').length >> 1)
      if (any.flag()) doc.map('facts').set('list', [1, 'two'])
    })
    return any.flag(2 * any.oddness) ? any.mutated(bytes) : bytes
  }
  return {
    commands: {
      merge: () =>
        codec.encodeMergeArgs({
          ...named('note'),
          fresh: any.number(0),
          only: revision(),
          lease: any.pick(0, lease()),
          update: update(),
        }),
      delete: () => codec.encodeDocumentKey(either()),
      hold: () => codec.encodeDocumentKey(either()),
      fold: () =>
        codec.encodeFoldArgs({ ...named('note'), upTo: any.pick(0, machine.revision), document: open().encode() }),
      append: () => encodeUpdateArgs({ ...named('yjs'), update: value() }),
      replace: () => codec.encodeFoldArgs({ ...named('yjs'), upTo: revision(), document: value() }),
    },
    queries: {
      read: () => codec.encodeDocumentRead(either(), revision()),
      list: () => codec.encodeDocumentList(emptyBytes, emptyBytes, 0),
    },
  }
}

function streams({ any, machine, value }) {
  const stream = () => any.bytes('shop/orders', 'shop/orders', 'shop/orders', 'nitro/audit')
  const next = machine.streams.find('shop/orders')?.next ?? 1
  const sequence = () => any.number(1, next - 1, next)
  const optional = () => any.pick(undefined, any.bytes('a', 'b'))
  const event = () => ({ key: optional(), id: optional(), value: value() })
  const group = () => ({
    stream: stream(),
    group: any.bytes('mail'),
    held: any.flag(0.1) ? grantOf(any, machine) : undefined,
    number: any.number(0),
  })
  const move = () => ({ partition: any.number(0, 1), next: sequence(), attempts: any.number(0, 1) })
  const burial = () => ({ sequence: sequence(), attempts: any.number(3), reason: value() })
  return {
    commands: {
      append: () =>
        encodeAppendArgs(
          stream(),
          any.list(4, () => ({ ...event(), trace: optional() })),
        ),
      move: () => encodeMoveArgs({ ...group(), ...any.pick({ begin: sequence() }, { moves: any.list(2, move) }) }),
      bury: () => encodeBuryArgs({ ...group(), event: { ...event(), burial: burial() } }),
      set: () =>
        encodeStreamSet(stream(), {
          partitions: any.number(0, 2),
          retainBytes: any.number(0, 100),
          retainMs: any.number(0, 1_000),
        }),
      remove: () => encodeStreamRemove(stream(), any.bytes('', 'mail')),
    },
    queries: {
      read: () =>
        codec.encodeStreamRead({
          stream: stream(),
          number: 0,
          byTime: any.flag(),
          from: sequence(),
          partitions: emptyBytes,
          maxBytes: 0,
          waitMs: 0,
        }),
      status: () => codec.encodeStreamStatus(stream(), emptyBytes, emptyBytes),
      list: () => codec.encodeStreamList(emptyBytes, emptyBytes, 0),
      storesTraces: none,
    },
  }
}

function draws({ any, machine, maker }) {
  const { round, rounds, shared } = machine.draws.ceremony
  const name = () => any.bytes('lot', 'raffle')
  const ids = () => [1, 2, 3, 4].filter(() => any.flag(0.95)).map((id) => any.number(id))
  const pieces = () => any.list(4, () => any.filled(32))
  const fields = {
    want: () =>
      any.flag(0.8)
        ? { rounds: any.number(rounds), lost: any.number(0, rounds) }
        : { replaces: any.number(shared?.key ?? 0) },
    begin: () => ({ round: any.number(rounds + 1), members: ids(), isNew: any.flag() }),
    speak: () => ({
      keys: any.filled(64),
      deals: any.flag(0.9),
      unable: any.text(''),
      commitments: new Uint8Array(96 * (any.number(round ? codec.thresholdOf(round) : 2) % 20)),
      proof: any.filled(48),
      sealed: pieces(),
      good: ids(),
      shares: pieces(),
    }),
    close: () => ({}),
    settle: () => ({
      key: any.number(shared?.key ?? 0),
      drawn: any.list(3, () => ({ name: name(), signature: any.filled(48) })),
    }),
  }
  const statement = (own) => {
    const common = {
      by: any.number(maker),
      cluster: readClusterId(machine.configuration),
      round: rounds,
      phase: round?.phase ?? '',
    }
    const bytes = encodeValue({ ...common, ...own })
    return concatBytes([anySignature, any.flag(any.oddness) ? any.mutated(bytes) : bytes])
  }
  return { commands: { draw: name, ...encoded(fields, statement) }, queries: { key: none, value: name } }
}

function modules({ any }) {
  const named = (more = {}) => encodeValue({ name: any.text('counter'), ...more })
  const deploy = () =>
    named({
      module: any.flag(3 * any.oddness) ? any.mutated(counter) : counter,
      methods: any.list(2, () => any.text('add')),
      delayMs: any.number(1),
      warnings: any.list(1, () => any.text('odd')),
    })
  return {
    commands: { deploy, rollback: named, remove: named },
    queries: { awaits: () => named({ version: 1 }), list: none, check: deploy },
  }
}

function cluster({ any, machine, maker }) {
  const changes = () =>
    encodeValue({ [any.pick(...codec.settingNames)]: any.pick(null, any.number(5, 2_000, 2_000_000)) })
  const member = () => any.text(machine.makers.members.find(({ id }) => id === maker)?.name ?? '')
  const shortage = () => any.pick({}, { resource: any.pick('disk', 'memory'), blocksGrowth: any.flag(0.3) })
  const order = () => ({
    clusterId: readClusterId(machine.configuration),
    number: any.number(machine.buckets.report(0).orders + 1),
    rate: any.pick(null, null, 0, 10_000_000, 1e12),
  })
  return {
    commands: {
      configure: changes,
      initialize: changes,
      report: () => encodeValue({ member: member(), ...shortage() }),
      setFuel: () => codec.signFuelOrder(order(), () => anySignature),
    },
    queries: { settings: none, usage: none, fuel: none },
  }
}
