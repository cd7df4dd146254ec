/** For each row of the dispatch tables, a function that makes well-formed arguments. It looks at the state, so that they often succeed. */
import { concatBytes, emptyBytes, encodeValue, fromLatin1, latin1 } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import * as inParts from '../../../execution/format/document-parts-codec.ts'
import { readClusterId, readMemberIds } from '../../../execution/format/member-table.ts'
import * as queueCodec from '../../../execution/format/queue-codec.ts'
import { encodeBuryArgs, encodeStreamRemove, encodeStreamSet } from '../../../execution/format/stream-set-codec.ts'
import { encodeAppendArgs, encodeMoveArgs } from '../../../execution/format/stream-codec.ts'
import { encodeUpdateArgs } from '../../../execution/format/update-codec.ts'
import * as codec from '../../../execution/index.ts'
import { encodeOffer } from '../../../src/replica/members/offers.ts'
import { counterModule } from '../../support/wasm.ts'
import { anySignature } from '../bft-harness.ts'
import { call } from '../harness.ts'
import { resource } from '../sync-harness.ts'

const counter = counterModule()
const none = () => emptyBytes

/** `gen` is an `Inputs`, and `maker` the id of the member that sends the command. */
export function argumentsFor(gen, machine, maker) {
  const revision = () => gen.number(0, machine.revision, Math.max(0, machine.revision - 5))
  const lease = () => gen.number(1, 2, 3)
  const common = { gen, machine, maker, revision, lease, value: () => gen.bytes('', 'one', 'two') }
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
    signed: signed(common),
    queues: queues(common),
  }
}

function kv({ gen, machine, revision, lease, value }, ofStreams) {
  const key = () => gen.bytes('a', 'b', 'c', 'd/1', 'd/2', 'counter/visits')
  const range = () => ({ start: key(), ...gen.pick({}, {}, { end: key() }, { fromKey: true }) })
  const rarely = (...names) => Object.fromEntries(names.map((name) => [name, gen.flag(0.15)]))
  const put = () => ({
    key: key(),
    value: value(),
    lease: gen.pick(0, 0, lease()),
    ttlMs: gen.pick(undefined, undefined, gen.number(1000, 60_000)),
    ...rarely('prevKv', 'ignoreValue', 'ignoreLease'),
  })
  const remove = () => ({ range: range(), ...rarely('prevKv') })
  const request = () => ({
    ...range(),
    ...rarely('reverse', 'keysOnly', 'countOnly'),
    limit: gen.number(0, 2),
    revision: revision(),
    sort: gen.pick('key', 'value', 'mod', 'create', 'version'),
    maxModRevision: revision(),
  })
  const condition = () => ({
    target: gen.pick('value', 'version', 'create', 'mod', 'lease', 'exists', 'held', 'unchanged'),
    range: range(),
    relation: gen.pick('=', '!=', '<', '>'),
    value: value(),
    number: revision(),
    exists: gen.flag(),
    grant: grantOf(gen, machine),
    document: gen.bytes('note'),
    created: revision(),
    revision: revision(),
  })
  const operation = () =>
    gen.pick(
      () => ({ kind: 'put', ...put() }),
      () => ({ kind: 'delete', ...remove() }),
      () => ({ kind: 'range', request: request() }),
      () => ({ kind: 'txn', txn: txn() }),
      ...['append', 'move'].map((method) => () => ({ kind: 'stream', method, args: ofStreams[method]() })),
      () => queueOperation(gen),
    )()
  const txn = () => ({
    conditions: gen.list(2, condition),
    success: gen.list(3, operation),
    failure: gen.list(3, operation),
  })
  return {
    commands: {
      put: () => codec.encodePutArgs(key(), value()),
      delete: () => codec.encodeDeleteArgs(range()),
      write: () =>
        gen.flag(0.3)
          ? codec.encodeAddArgs({ ...put(), by: gen.pick(1, -1) * gen.number(1, 7) })
          : codec.encodeWriteArgs(put()),
      remove: () => codec.encodeRemoveArgs(remove()),
      txn: () => codec.encodeTxnArgs(txn()),
      compact: () => {
        const upTo = revision()
        return upTo % 2 === 1 ? codec.encodeEraseArgs(upTo) : codec.encodeCompactArgs(upTo)
      },
    },
    queries: {
      get: key,
      range: () => codec.encodeRangeArgs(request()),
      history: () => codec.encodeHistoryArgs({ key: key() }),
    },
  }
}

/** Has the fields of all arguments of queues, of which the layout takes its own. */
function queueArgs(gen, layout) {
  const id = () => gen.text('a', 'b', 'c', 'd', 'e')
  const token = () => gen.number(1, 2, 3, 4)
  const delayMs = () => gen.number(0, 0, 50)
  const job = () => ({
    id: id(),
    key: gen.text('', 'k'),
    delayMs: delayMs(),
    atMs: gen.number(0),
    content: { data: gen.bytes('one'), trace: '' },
  })
  const options = () => ({ priority: gen.number(0, 1, 2), maxAttempts: gen.number(0, 1, 2) })
  const outcome = () => ({
    token: token(),
    kind: gen.pick('done', 'retry', 'failed', 'released', 'lost'),
    delayMs: delayMs(),
    reason: gen.text('down'),
  })
  return queueCodec.encode(layout, {
    queue: gen.text('shop/mails'),
    prefix: gen.text('shop/'),
    after: gen.text(''),
    id: gen.pick('', id()),
    jobs: gen.list(3, job),
    options: gen.pick(undefined, gen.list(3, options)),
    wantsAll: gen.pick(undefined, gen.flag()),
    wantsDetails: gen.pick(undefined, gen.flag()),
    stacks: gen.pick(
      undefined,
      gen.list(2, () => ({ token: token(), stack: gen.text('at') })),
    ),
    worker: gen.text('v', '+w'),
    token: token(),
    firstToken: token(),
    ttlMs: gen.number(10, 10_000),
    running: gen.list(2, token),
    outcomes: gen.list(3, outcome),
    wanted: gen.number(1, 3),
    takesSuspect: gen.flag(),
    action: gen.pick('cancel', 'retry', 'discard', 'remove', 'pause', 'resume', 'resume'),
    limit: gen.number(1, 3),
    lastSequence: gen.pick(undefined, gen.number(0, 1, 3)),
    state: gen.pick('waiting', 'running', 'delayed', 'failed'),
    nowMs: gen.number(0),
  })
}

function queueOperation(gen) {
  const method = gen.pick('add', 'add', 'commit')
  return { kind: 'queue', method, args: queueArgs(gen, method === 'add' ? queueCodec.addArgs : queueCodec.commitArgs) }
}

function queues({ gen }) {
  const of = (layout) => () => queueArgs(gen, layout)
  const { exchangeArgs, changeArgs, statusArgs, getArgs, pageArgs, listArgs } = queueCodec
  return {
    commands: { exchange: of(exchangeArgs), change: of(changeArgs) },
    queries: { status: of(statusArgs), get: of(getArgs), page: of(pageArgs), list: of(listArgs) },
  }
}

function session({ gen, machine }) {
  const id = () => gen.filled(16)
  return {
    commands: {
      open: () =>
        machine.sessionUses === undefined
          ? id()
          : concatBytes([id(), codec.encodeCompactArgs(gen.number(machine.sessionUses))]),
      close: id,
      cancel: () => concatBytes([id(), codec.encodeCompactArgs(gen.number(1, 500))]),
    },
    queries: {},
  }
}

function leases({ gen, lease }) {
  return {
    commands: {
      grant: () => codec.encodeLeaseGrantArgs(gen.number(0, 1, 2, 3), gen.number(1_000, 600_000)),
      revoke: () => codec.encodeLeaseRevokeArgs(lease()),
      keepAlive: () => codec.encodeKeepAliveArgs(gen.list(3, lease)),
    },
    queries: { timeToLive: () => codec.encodeTimeToLiveArgs(lease(), true), list: none },
  }
}

function grantOf(gen, machine) {
  const at = { ...resource('', gen.number(1) % 256), name: gen.bytes('door') }
  const answer = codec.decodeResult(machine.query('sync', 'inspect', codec.encodeInspectArgs(at)))
  const [holder] = answer.ok ? codec.decodeInspectResult(answer.payload).holders : []
  return { ...at, token: gen.number(holder?.token ?? 0) }
}

function sync({ gen, machine, lease, revision, value }) {
  const grant = () => grantOf(gen, machine)
  const acquireId = () => (gen.flag() ? gen.filled(16) : gen.random.bytes(16))
  return {
    commands: {
      acquire: () =>
        codec.encodeAcquireArgs({
          ...grant(),
          mode: gen.pick('exclusive', 'shared'),
          capacity: gen.number(2) >>> 0,
          lease: lease(),
          acquireId: acquireId(),
          wait: gen.flag(0.8),
          maxHoldMs: gen.number(0, 500),
          label: value(),
          value: value(),
        }),
      release: () => codec.encodeReleaseArgs(grant(), grant().token),
      cancel: () => codec.encodeSyncCancelArgs(grant(), lease(), acquireId()),
      proclaim: () => codec.encodeProclaimArgs(grant(), grant().token, value()),
      set: () =>
        codec.encodeSetArgs({
          ...grant(),
          ifRevision: gen.pick(undefined, revision()),
          value: gen.pick(undefined, value()),
        }),
    },
    queries: {
      inspect: () => codec.encodeInspectArgs(grant()),
      list: () => codec.encodeSyncListArgs({ kind: 1 }),
      cell: () => codec.encodeCellArgs(grant()),
    },
  }
}

function system({ gen, machine }, cosignable) {
  const cosigned = () => {
    const method = gen.pick('fold', 'hold', 'settle')
    const args = cosignable[method]()
    const membersVersion = gen.number(codec.membersVersionOf(readMemberIds(machine.configuration)))
    const stateVersion = gen.number(codec.stateVersionOf(machine, method, args))
    return codec.encodeCosigned({ method, membersVersion, stateVersion, args, signatures: [] })
  }
  const addDowntime = () => codec.encodeDowntimeArgs(gen.number(1000))
  return { commands: { activate: () => encodeOffer(machine.activation.offer), cosigned, addDowntime }, queries: {} }
}

function auth({ gen, value }) {
  const user = () => gen.bytes('root', 'ada')
  const role = () => gen.bytes('root', 'staff')
  const [key, end] = [() => gen.bytes('a'), () => gen.bytes('z')]
  const of =
    (...parts) =>
    () =>
      codec.encodeAuthArgs(parts.map((part) => part()))
  const permission = () => ({ access: gen.pick('read', 'write', 'readwrite'), key: key(), rangeEnd: end() })
  return {
    commands: {
      enable: of(() => gen.filled(32)),
      disable: none,
      userAdd: of(user, value),
      userDelete: of(user),
      userChangePassword: of(user, value),
      userGrantRole: of(user, role),
      userRevokeRole: of(user, role),
      roleAdd: of(role),
      roleDelete: of(role),
      roleGrantPermission: () => codec.encodeGrantPermissionArgs(gen.text('staff'), permission()),
      roleRevokePermission: of(role, key, end),
      requireSignatures: () =>
        codec.encodeSignatureRule({ isRequired: gen.flag(), except: gen.text('', '', 'staff', 'guests') }),
      resetKeys: () => gen.filled(64),
      logOut: () =>
        concatBytes([
          of(user, () => gen.bytes('login', '00ff'))(),
          ...[0, 1].map(() => codec.encodeCompactArgs(gen.number(1_000))),
        ]),
    },
    queries: { status: none, userList: none, roleList: none, userGet: of(user), roleGet: of(role) },
  }
}

function trust({ gen, machine }) {
  const { authority, devices, holders, invites, serial } = machine.trust
  const epoch = authority?.epoch ?? 0
  const key = () => gen.filled(32)
  const seals = () => gen.list(3, () => ({ keys: gen.filled(64), secret: gen.pick(emptyBytes, key()) }))
  const holder = () => gen.text('user/ada', 'user/root', 'member/n1', 'member/a')
  const invite = () => gen.number(...invites.keys())
  const endMs = () => gen.number(0, machine.wallTime + 60_000)
  const userKey = () => ({ user: gen.text('root', 'ada'), key: gen.filled(64) })
  const fields = {
    found: () => ({
      epoch: gen.number(epoch, epoch + 1),
      certificate: key(),
      key: key(),
      seals: seals(),
      required: gen.flag(),
      signingKey: gen.pick(emptyBytes, key()),
    }),
    seal: () => ({ epoch: gen.number(epoch), seals: seals() }),
    invite: () => ({
      kind: gen.pick('member', 'user', 'service'),
      name: gen.text('ada', 'shop/cart'),
      hash: key(),
      uses: gen.number(0, 1, 3),
      ttlMs: gen.number(0, 60_000),
      role: gen.text('', 'staff'),
      learner: gen.flag(),
    }),
    admit: (number = invite()) => ({
      number,
      hash: invites.get(number)?.hash ?? key(),
      taker: key(),
      endMs: endMs(),
      device: gen.pick(emptyBytes, key()),
    }),
    issued: () => ({
      holder: holder(),
      basis: gen.number(0, serial),
      endMs: endMs(),
      ...gen.pick({}, { device: gen.number(serial) }, { key: gen.filled(64) }),
    }),
    revoke: () => gen.pick({ holder: holder() }, { invite: invite() }),
    require: () => ({ required: gen.flag() }),
    rotate: () => ({
      epoch: gen.number(epoch, epoch + 1),
      certificate: key(),
      key: key(),
      seals: seals(),
      lineage: { domain: gen.text('domain'), secrets: key(), succession: gen.list(2, key) },
    }),
    renewed: () => ({ epoch: gen.number(epoch), holder: holder() }),
    switch: () => ({ epoch: gen.number(epoch), force: gen.flag() }),
    retire: () => ({ epoch: gen.number(epoch) }),
    device: () => ({ id: gen.pick(key(), ...[...devices.keys()].map((id) => fromLatin1(id))) }),
    account: () => ({ user: gen.text('ada'), roles: gen.list(2, () => gen.text('staff')) }),
    addKey: userKey,
    removeKey: userKey,
    redeem: () => ({ number: invite(), key: gen.filled(64), isDevice: gen.flag() }),
    allowAuthority: () => ({}),
    revokeDevice() {
      const devices = ['ada', 'root'].flatMap((user) =>
        (holders.get(`user/${user}`)?.devices ?? []).map(({ number }) => [user, String(number)]),
      )
      const [user, device] = gen.pick(['ada', '00'], ...devices, ...devices, ...devices)
      return { user: gen.text(user), device: gen.text(device) }
    },
  }
  return {
    commands: encoded(fields, encodeValue),
    queries: { invites: none, review: none, devices: () => encodeValue({ user: gen.text('ada') }) },
  }
}

const encoded = (fields, encode) =>
  Object.fromEntries(Object.entries(fields).map(([method, make]) => [method, () => encode(make())]))

/** Opens a document as a client would. That must work whatever the log has accepted. */
function openDocument(machine, replica) {
  const { documents } = machine
  const isNitro = documents.find('note')?.kind === codec.documentKinds.nitro
  const base = isNitro ? codec.baseOf(documents, 'note') : undefined
  const updates = isNitro ? codec.updatesOf(documents, 'note', 0, Infinity).updates : []
  const options = { replica, wallMs: () => machine.wallTime }
  const doc = base?.document.length > 0 ? Doc.decode(base.document, options) : new Doc(options)
  doc.applyAll(updates.map(({ update }) => update))
  return doc
}

function documents({ gen, machine, lease, revision, value }) {
  const either = () => gen.bytes('note', 'yjs')
  const named = (name) => {
    const key = gen.bytes(name)
    return { key, created: gen.number(machine.documents.find(latin1(key))?.created ?? 0) }
  }
  const open = () => openDocument(machine, 1 + gen.random.u32())
  const update = () => {
    const bytes = open().transact((doc) => {
      doc.text('body').insert(0, 'hello')
      if (gen.flag()) doc.text('body').delete(1, doc.text('body').length >> 1)
      if (gen.flag()) doc.map('facts').set('list', [1, 'two'])
    })
    return gen.flag(2 * gen.oddness) ? gen.mutated(bytes) : bytes
  }
  /** One of the latest uploads of writers, if there is any. */
  const upload = () => {
    const name = gen.pick('note', 'yjs')
    const ids = Array.from({ length: 30 }, (_, back) => machine.revision - back)
    const found = ids.find((id) => machine.documents.uploads.find(codec.baseKey(name), id) !== undefined)
    return { key: gen.bytes(name), upload: gen.number(found ?? 1) }
  }
  const beginning = (part) => ({ totalBytes: gen.number(part.length, part.length, 2 * part.length), part })
  return {
    commands: {
      upload: () =>
        inParts.encodeUploadArgs(
          gen.flag()
            ? { ...named('note'), purpose: gen.number(1), ...beginning(update()) }
            : { ...named('yjs'), purpose: gen.number(2, 3), ...beginning(value()) },
        ),
      part: () => inParts.encodePartArgs({ ...upload(), index: gen.number(0, 1), part: value() }),
      finish: () =>
        inParts.encodeFinishArgs({
          ...named('yjs'),
          ...gen.pick({}, { created: 0 }),
          ...upload(),
          fresh: 0,
          only: 0,
          lease: gen.pick(0, lease()),
          upTo: revision(),
        }),
      discard: () => inParts.encodeDiscardArgs(upload()),
      foldPart: () =>
        codec.encodeFoldPartArgs({
          ...named('note'),
          upTo: revision(),
          index: gen.number(0, 0, 1),
          ...beginning(open().encode()),
        }),
      merge: () =>
        codec.encodeMergeArgs({
          ...named('note'),
          fresh: gen.number(0),
          only: revision(),
          lease: gen.pick(0, lease()),
          update: update(),
        }),
      delete: () => codec.encodeDocumentKey(either()),
      hold: () => codec.encodeDocumentKey(either()),
      fold: () =>
        codec.encodeFoldArgs({ ...named('note'), upTo: gen.pick(0, machine.revision), document: open().encode() }),
      append: () => encodeUpdateArgs({ ...named('yjs'), update: value() }),
      replace: () => codec.encodeFoldArgs({ ...named('yjs'), upTo: revision(), document: value() }),
    },
    queries: {
      read: () => codec.encodeDocumentRead(either(), revision()),
      list: () => codec.encodeDocumentList(emptyBytes, emptyBytes, 0),
      limits: none,
      checksRivals: none,
      outline: () => codec.encodeDocumentRead(either(), revision()),
      parts: () => inParts.encodePartsRead(upload(), gen.number(0, 1)),
      deletedWriters: () => codec.encodeDocumentKey(either()),
    },
  }
}

function streams({ gen, machine, value }) {
  const stream = () => gen.bytes('shop/orders', 'shop/orders', 'shop/orders', 'nitro/audit')
  const next = machine.streams.find('shop/orders')?.next ?? 1
  const sequence = () => gen.number(1, next - 1, next)
  const optional = () => gen.pick(undefined, gen.bytes('a', 'b'))
  const event = () => ({ key: optional(), id: optional(), value: value() })
  const group = () => ({
    stream: stream(),
    group: gen.bytes('mail'),
    held: gen.flag(0.1) ? grantOf(gen, machine) : undefined,
    number: gen.number(0),
  })
  const due = () => ({ kind: gen.pick('delay', 'time'), ms: gen.number(0, 1_000) })
  const times = () => ({ sinceMs: gen.number(0), dueMs: gen.number(0) })
  const key = () => ({
    id: gen.number(1, 2),
    next: sequence(),
    version: gen.number(0, 1),
    attempts: 1,
    crashes: 0,
    ...times(),
  })
  const move = () => ({
    partition: gen.number(0, 1),
    next: sequence(),
    attempts: gen.number(0, 1),
    ...gen.pick({}, {}, { keepsWaiting: true }, { key: key() }),
  })
  const burial = () => ({ sequence: sequence(), attempts: gen.number(3), reason: value() })
  return {
    commands: {
      append: () =>
        encodeAppendArgs(
          stream(),
          gen.list(4, () => ({ ...event(), trace: optional(), due: gen.flag(0.2) ? due() : undefined })),
        ),
      move: () => encodeMoveArgs({ ...group(), ...gen.pick({ begin: sequence() }, { moves: gen.list(2, move) }) }),
      bury: () =>
        encodeBuryArgs({
          ...group(),
          event: { ...event(), burial: burial() },
          move: gen.flag(0.2) ? move() : undefined,
        }),
      set: () =>
        encodeStreamSet(stream(), {
          partitions: gen.number(0, 2),
          retainBytes: gen.number(0, 100),
          retainMs: gen.number(0, 1_000),
        }),
      remove: () => encodeStreamRemove(stream(), gen.bytes('', 'mail')),
      retainBacklog: () => codec.encodeGroupAt(stream(), gen.bytes('mail'), sequence() % 5),
      retryLetter: () => codec.encodeGroupAt(stream(), gen.bytes('mail'), gen.number(1, 2, 3)),
      discardLetter: () => codec.encodeGroupAt(stream(), gen.bytes('mail'), gen.number(1, 2, 3)),
      rewind: () => codec.encodeGroupAt(stream(), gen.bytes('mail'), sequence()),
    },
    queries: {
      read: () =>
        codec.encodeStreamRead({
          stream: stream(),
          number: 0,
          byTime: gen.flag(),
          from: sequence(),
          partitions: emptyBytes,
          maxBytes: 0,
          waitMs: 0,
        }),
      status: () => codec.encodeStreamStatus(stream(), emptyBytes, emptyBytes),
      list: () => codec.encodeStreamList(emptyBytes, emptyBytes, 0),
      jobStatus: () => codec.encodeStreamStatus(stream(), gen.bytes('', 'mail'), emptyBytes),
      jobList: () => codec.encodeStreamList(emptyBytes, emptyBytes, 0),
      waitingKeys: () => codec.encodeGroupAt(stream(), gen.bytes('mail'), gen.number(0, 1)),
      storesTraces: none,
      takesSettings: none,
    },
  }
}

function draws({ gen, machine, maker }) {
  const { round, rounds, shared } = machine.draws.ceremony
  const name = () => gen.bytes('lot', 'raffle')
  const ids = () => [1, 2, 3, 4].filter(() => gen.flag(0.95)).map((id) => gen.number(id))
  const pieces = () => gen.list(4, () => gen.filled(32))
  const fields = {
    want: () =>
      gen.flag(0.8)
        ? { rounds: gen.number(rounds), lost: gen.number(0, rounds) }
        : { replaces: gen.number(shared?.key ?? 0) },
    begin: () => ({ round: gen.number(rounds + 1), members: ids(), isNew: gen.flag() }),
    speak: () => ({
      keys: gen.filled(64),
      deals: gen.flag(0.9),
      unable: gen.text(''),
      commitments: new Uint8Array(96 * (gen.number(round ? codec.thresholdOf(round) : 2) % 20)),
      proof: gen.filled(48),
      sealed: pieces(),
      good: ids(),
      shares: pieces(),
    }),
    close: () => ({}),
    settle: () => ({
      key: gen.number(shared?.key ?? 0),
      drawn: gen.list(3, () => ({ name: name(), signature: gen.filled(48) })),
    }),
  }
  const statement = (own) => {
    const common = {
      by: gen.number(maker),
      cluster: readClusterId(machine.configuration),
      round: rounds,
      phase: round?.phase ?? '',
    }
    const bytes = encodeValue({ ...common, ...own })
    return concatBytes([anySignature, gen.flag(gen.oddness) ? gen.mutated(bytes) : bytes])
  }
  return { commands: { draw: name, ...encoded(fields, statement) }, queries: { key: none, value: name } }
}

function modules({ gen }) {
  const named = (more = {}) => encodeValue({ name: gen.text('counter'), ...more })
  const deploy = () =>
    named({
      module: gen.flag(3 * gen.oddness) ? gen.mutated(counter) : counter,
      methods: gen.list(2, () => gen.text('add')),
      delayMs: gen.number(1),
      warnings: gen.list(1, () => gen.text('odd')),
    })
  return {
    commands: { deploy, rollback: named, remove: named },
    queries: { awaits: () => named({ version: 1 }), list: none, check: deploy },
  }
}

/** `signed.test.ts` fills frames with all other commands and queries. */
function signed({ gen }) {
  const query = () =>
    codec.encodeSignedQueryArgs({ nonce: new Uint8Array(16), program: 'kv', method: 'get', args: gen.bytes('a') })
  const frame = () => {
    const commands = [call('nitro signed', 'query', query()), gen.bytes('')]
    return concatBytes([
      codec.encodeFrameBody({ user: gen.text('ada'), publicKey: new Uint8Array(64), commands }),
      anySignature,
    ])
  }
  return { commands: { frame, query }, queries: { rule: none } }
}

function cluster({ gen, machine, maker }) {
  const changes = () =>
    encodeValue({ [gen.pick(...codec.settingNames)]: gen.pick(null, gen.number(5, 2_000, 2_000_000)) })
  const member = () => gen.text(machine.makers.members.find(({ id }) => id === maker)?.name ?? '')
  const shortage = () => gen.pick({}, { resource: gen.pick('disk', 'memory'), blocksGrowth: gen.flag(0.3) })
  const order = () => ({
    clusterId: readClusterId(machine.configuration),
    number: gen.number(machine.buckets.report(0).orders + 1),
    rate: gen.pick(null, null, 0, 10_000_000, 1e12),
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
