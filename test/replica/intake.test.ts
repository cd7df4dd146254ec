/**
 * Forwarding commands from a follower to the leader: the outcomes on each side when links and nodes fail and return.
 */
import { expect, test } from 'vitest'
import { ByteWriter, NitroError, concatBytes, silentMetrics } from '../../base/index.ts'
import type { RawNode } from '../../consensus/index.ts'
import { encodeCommand } from '../../execution/index.ts'
import type { Machine } from '../../execution/index.ts'
import { ForwardedOwner, Forwarder } from '../../src/replica/raft/forwarder.ts'
import { Intake } from '../../src/replica/commands/intake.ts'
import type { DeployedHooks } from '../../src/replica/commands/hooks.ts'
import { Proposer } from '../../src/replica/raft/proposer.ts'
import type { Peers } from '../../src/replica/members/peers.ts'
import type { LogClock } from '../../src/replica/raft/log-clock.ts'
import type { LogWriter } from '../../src/replica/raft/log-writer.ts'
import type { ReplicaPorts } from '../../src/replica/ports/ports.ts'
import { Proposals } from '../../src/replica/commands/proposals.ts'
import type { ReadBarrier } from '../../src/replica/commands/reads.ts'
import { CommandBatchWriter, forEachCommand, frameKinds } from '../../src/wire/index.ts'
import { ManualClock, RecordingOwner, putCommand } from './support.ts'

/** An intake of a node that leads or does not; frames it sends are noted as `to kind tag,tag`. */
function setUp(leaderId: number) {
  const time = new ManualClock()
  const sent: string[] = []
  const link = { open: true, up: true }
  const writer = { writing: false }
  const proposals = new Proposals(1_000)
  const log: { index: number; data: Uint8Array }[] = []
  const memberStatus = {
    halted: false,
    leaderId,
    isLeader: leaderId === 1,
    selfName: 'n1',
    selfId: 1,
    machine: undefined,
  }
  const core = {
    term: 3,
    propose(data: Uint8Array) {
      log.push({ index: log.length + 1, data })
      return { index: log.length, term: 3 }
    },
  }
  const reads = { waiting: false, start: () => undefined, add: () => undefined, failAll: () => undefined }
  const ports = { scheduler: time, clock: time, metrics: silentMetrics } as unknown as ReplicaPorts
  const entrance = new Intake({
    memberStatus,
    proposals,
    ports,
    reads: reads as unknown as ReadBarrier,
    leasedReads: reads,
    isBft: false,
    refusal: () => undefined,
    writeRefusal: () => undefined,
    isLacking: () => false,
    now: () => 0,
    wake: () => undefined,
    hooks: {},
    deployed: {} as DeployedHooks,
    backlogs: { check: () => {} },
    failed: (error) => expect.unreachable(String(error)),
  })
  const peers = {
    helloOf: () => undefined,
    connected: () => link.up,
    hasSession: () => false,
    send(to: number, _channel: string, kind: number, payload: Uint8Array) {
      if (link.open) sent.push(`${to} ${kind} ${tagsOf(payload).join()}`)
      return link.open
    },
  }
  const proposer = new Proposer({
    memberStatus,
    proposals,
    ports,
    writer: writer as LogWriter,
    logClock: { now: () => 0 } as LogClock,
    isHeld: () => false,
    core: core as unknown as RawNode,
    peers: peers as unknown as Peers,
    wake: () => undefined,
    admit: (command, owner, tag) => entrance.admit(command, owner, tag),
    offers: () => undefined,
  })
  const intake = Object.assign(proposer, {
    check: entrance.check.bind(entrance),
    submit: entrance.submit.bind(entrance),
    query: entrance.query.bind(entrance),
    pending: () => proposals.pending + proposer.forwarding,
  })
  return { time, sent, link, writer, proposals, memberStatus, core, intake, log }
}

function tagsOf(payload: Uint8Array): number[] {
  const tags: number[] = []
  forEachCommand(payload, (tag) => tags.push(tag))
  return tags
}

function batch(...tags: number[]): Uint8Array {
  const writer = new CommandBatchWriter()
  for (const tag of tags) writer.add(tag, putCommand(`k${tag}`))
  return writer.take()
}

test('on the leader all that waits becomes one entry; on a follower one frame to the leader', () => {
  const leader = setUp(1)
  const follower = setUp(2)
  for (const { intake } of [leader, follower]) {
    const owner = new RecordingOwner()
    for (const tag of [7, 8]) intake.submit(putCommand('k'), owner, tag)
    intake.turn()
  }
  expect([leader.log.length, leader.sent.length]).toEqual([1, 0])
  expect(leader.proposals.applying(1, 3)?.tags).toEqual([7, 8])
  expect([follower.sent, follower.intake.pending()]).toEqual([[`2 ${frameKinds.forward} 1,2`], 2])
})

test('while more commands are under way than wait, these wait for more, but not for long', () => {
  const { intake, time, log, proposals } = setUp(1)
  const owner = new RecordingOwner()
  let tag = 0
  const submit = (count: number): void => {
    for (let i = 0; i < count; i++) intake.submit(putCommand('k'), owner, ++tag)
    intake.turn()
  }
  submit(5)
  expect(log.length).toBe(1)
  submit(4)
  expect(log.length).toBe(1)
  submit(1)
  expect(log.length).toBe(2)
  // Ten are now in flight, until the first entry is applied.
  submit(5)
  expect(log.length).toBe(2)
  proposals.applying(1, 3)
  intake.turn()
  expect(log.length).toBe(3)
  submit(1)
  time.pass(4)
  intake.turn()
  expect(log.length).toBe(3)
  time.pass(1)
  intake.turn()
  expect(log.length).toBe(4)
})

test('without a leader commands wait', () => {
  const { intake, sent, log } = setUp(0)
  intake.submit(putCommand('k'), new RecordingOwner(), 1)
  intake.turn()
  expect([sent, log, intake.pending()]).toEqual([[], [], 1])
})

test('while the leader cannot be reached commands wait, and leave with the next turn that can', () => {
  const { intake, sent, link } = setUp(2)
  const owner = new RecordingOwner()
  link.up = false
  intake.submit(putCommand('k'), owner, 1)
  intake.turn()
  expect([sent, owner.heard, intake.pending()]).toEqual([[], [], 1])
  link.up = true
  intake.turn()
  expect(sent).toEqual([`2 ${frameKinds.forward} 1`])
})

test('bytes that no machine could read never reach the log', () => {
  const { intake, log } = setUp(1)
  const owner = new RecordingOwner()
  intake.submit(Uint8Array.of(0xff, 0xff), owner, 1)
  intake.turn()
  expect([owner.heard.length, log.length]).toEqual([1, 0])
})

test('a node that stops answers what is submitted afterwards', () => {
  const { intake, memberStatus } = setUp(1)
  const owner = new RecordingOwner()
  memberStatus.halted = true
  intake.submit(putCommand('k'), owner, 1)
  intake.query('kv', 'get', new Uint8Array(0), 'linearizable', 1_000, owner, 2, 'owner')
  expect(owner.heard).toEqual(['1 Closed no', '2 Closed no'])
})

test('what does not fit on the link was never sent; what was on it when it broke is unknown', () => {
  const { intake, link } = setUp(2)
  const owner = new RecordingOwner()
  intake.submit(putCommand('k'), owner, 1)
  intake.turn()
  link.open = false
  intake.submit(putCommand('k'), owner, 2)
  intake.turn()
  intake.linkLost(3)
  expect(owner.heard).toEqual(['2 NotLeader no'])
  intake.linkLost(2)
  intake.linkLost(2)
  expect(owner.heard).toEqual(['2 NotLeader no', '1 ConnectionClosed maybe'])
})

test('what was forwarded to a leader that may hang is unknown as soon as there is another', () => {
  const { intake } = setUp(2)
  const owner = new RecordingOwner()
  intake.submit(putCommand('k'), owner, 1)
  intake.turn()
  intake.leaderChanged(2)
  expect(owner.heard).toEqual([])
  intake.leaderChanged(3)
  expect([owner.heard, intake.pending()]).toEqual([['1 NotLeader maybe'], 0])
})

test('answers of the leader go to those who asked, once', () => {
  const { intake } = setUp(2)
  const owner = new RecordingOwner()
  intake.submit(putCommand('k'), owner, 5)
  intake.turn()
  const answers = new CommandBatchWriter()
  answers.add(1, Uint8Array.of(42))
  const payload = answers.take()
  intake.answered(payload)
  intake.answered(concatBytes([payload, payload]))
  expect([owner.heard, intake.pending()]).toEqual([['5 ok 42'], 0])
})

test('a node that does not lead refuses forwarded commands: they go no further', () => {
  const { intake, time, sent, proposals } = setUp(3)
  intake.forwarded(2, batch(4, 5))
  time.allTurns()
  expect([sent, proposals.pending]).toEqual([[`2 ${frameKinds.forwardResult} 4,5`], 0])
})

test('results of forwarded commands leave in one frame at the end of the turn', () => {
  const { intake, time, sent, proposals } = setUp(1)
  intake.forwarded(2, batch(4, 5))
  intake.turn()
  const run = proposals.applying(1, 3)
  run?.tags.forEach((tag, at) => run.owners[at]?.completed(tag, new Uint8Array(1)))
  expect(sent).toEqual([])
  time.allTurns()
  expect(sent).toEqual([`2 ${frameKinds.forwardResult} 4,5`])
})

test('results for the process before a restart never reach the one after it, whose tags mean other commands', () => {
  const { intake, time, sent, proposals } = setUp(1)
  intake.forwarded(2, batch(1, 2))
  intake.turn()
  const before = proposals.applying(1, 3)
  before?.owners[0]?.completed(1, new Uint8Array(1))
  intake.linkLost(2)
  before?.owners[1]?.completed(2, new Uint8Array(1))
  intake.forwarded(2, batch(1))
  time.allTurns()
  expect(sent).toEqual([])
  intake.turn()
  const after = proposals.applying(2, 3)
  after?.owners[0]?.completed(1, new Uint8Array(1))
  time.allTurns()
  expect(sent).toEqual([`2 ${frameKinds.forwardResult} 1`])
})

test('results that a full link does not take are kept, in order, until it does', () => {
  const time = new ManualClock()
  const sent: number[][] = []
  let room = false
  const owner = new ForwardedOwner((payload) => {
    if (room) sent.push(tagsOf(payload))
    return room
  }, time)
  owner.completed(1, new Uint8Array(1))
  time.allTurns()
  owner.failed(2, new NitroError('Overloaded', 'too much'))
  time.allTurns()
  time.pass(25)
  expect(sent).toEqual([])
  room = true
  time.pass(10)
  expect(sent).toEqual([[1], [2]])
  owner.completed(3, new Uint8Array(1))
  time.allTurns()
  expect([sent.at(-1), time.armed]).toEqual([[3], 0])
})

test('commands for two leaders never share a frame', () => {
  const sent: string[] = []
  const forwarder = new Forwarder((to, _channel, _kind, payload) => {
    sent.push(`${to}: ${tagsOf(payload).join()}`)
    return true
  })
  const owner = new RecordingOwner()
  forwarder.add(2, putCommand('k'), owner, 1)
  forwarder.add(2, putCommand('k'), owner, 2)
  forwarder.add(3, putCommand('k'), owner, 3)
  forwarder.flush()
  forwarder.flush()
  expect(sent).toEqual(['2: 1,2', '3: 3'])
  forwarder.failAll(new NitroError('Closed', 'stopping', { executed: 'maybe' }))
  expect([owner.heard.length, forwarder.pending]).toEqual([3, 0])
})

test('while an entry is being written, more gathers for the next', () => {
  const { intake, log, proposals, writer } = setUp(1)
  const owner = new RecordingOwner()
  writer.writing = true
  for (const tag of [1, 2]) intake.submit(putCommand('k'), owner, tag)
  intake.turn()
  expect([log.length, proposals.queued]).toEqual([0, 2])
  writer.writing = false
  intake.turn()
  expect([log.length, proposals.queued]).toEqual([1, 0])
})

test('a core that takes no proposal now executes none of them', () => {
  const { intake, core, proposals } = setUp(1)
  const owner = new RecordingOwner()
  core.propose = () => {
    throw new NitroError('ProposalDropped', 'leadership is being handed over')
  }
  intake.submit(putCommand('k'), owner, 1)
  intake.turn()
  expect([owner.heard, proposals.pending]).toEqual([['1 ProposalDropped no'], 0])
})

test('commands that an older member could not read are kept out of the log until every member can', () => {
  const { intake, log } = setUp(1)
  const owner = new RecordingOwner()
  const put = { program: 'kv', method: 'put', args: Uint8Array.of(1, 97) }
  for (const [tag, command] of [
    [1, { ...put, caller: 'owner' as const }],
    [2, { ...put, caller: { user: 'ada', authRevision: 1 } }],
    [3, { program: 'auth', method: 'disable', args: new Uint8Array() }],
    [4, put],
  ] as const) {
    const writer = new ByteWriter()
    encodeCommand(writer, command)
    intake.submit(writer.take(), owner, tag)
  }
  intake.turn()
  expect(owner.heard).toEqual(['1 Unavailable no', '2 Unavailable no', '3 Unavailable no'])
  expect(log.length).toBe(1)
})

test('while the state is away, no command of a user program is taken: nobody can tell whether it is in force', () => {
  const { intake, log } = setUp(1)
  const owner = new RecordingOwner()
  const writer = new ByteWriter()
  encodeCommand(writer, { program: 'bank', method: 'transfer', args: new Uint8Array() })
  intake.submit(writer.take(), owner, 1)
  intake.submit(putCommand('k'), owner, 2)
  intake.turn()
  expect(owner.heard).toEqual(['1 Unavailable no'])
  expect(log.length).toBe(1)
})

test('a program that is not in force yet is refused to clients, but not to members that may know more', () => {
  const { intake, memberStatus } = setUp(1)
  const activation = { offersMore: true, awaits: (name: string) => name === 'counter', flagOn: () => false }
  Object.assign(memberStatus, { machine: { activation, modules: { count: 0, has: () => false } } })
  const commandOf = (program: string, method: string): Uint8Array => {
    const writer = new ByteWriter(64)
    encodeCommand(writer, { program, method, args: new Uint8Array() })
    return writer.take()
  }
  const owner = new RecordingOwner()
  intake.submit(commandOf('counter', 'add'), owner, 1)
  expect(owner.heard).toEqual(['1 Unavailable no'])
  expect(() => intake.check(commandOf('counter', 'add'))).not.toThrow()
  expect(() => intake.check(commandOf('nitro documents', 'delete'))).toThrow('not in force yet')
})

test('a leader that is elected again lets leases expire, although its last time entry was truncated', () => {
  const { intake, log } = setUp(1)
  const machine = { needsEntry: () => true, appliedIndex: 0 } as Machine
  intake.proposeTime(machine)
  intake.proposeTime(machine)
  expect(log).toHaveLength(1)
  intake.leaderChanged(2)
  log.length = 0
  intake.leaderChanged(1)
  intake.proposeTime(machine)
  expect(log).toHaveLength(1)
})
