/** Reads of two messages: what they cost, and each case of the argument in docs/internals/reads.md. */
import { describe, expect, test } from 'vitest'
import { ByteReader, ByteWriter, utf8 } from '../../base/index.ts'
import { decodeMessage, emptyConfState, encodeMessage } from '../../consensus/index.ts'
import { testSeed } from '../support/seed.ts'
import { Cluster } from './cluster.ts'
import { StallingCluster } from './stalling-cluster.ts'
import { World } from './world.ts'

const firstThree = { ...emptyConfState, voters: [1, 2, 3] }
const add = (nodeId) => ({ type: 'addNode', nodeId })
const remove = (nodeId) => ({ type: 'removeNode', nodeId })

/** Member 1 leads in term 1, entry 2 is committed, and member 2 was the first to echo a heartbeat. */
function led(voters = 3, released = []) {
  const cluster = new StallingCluster(voters, { twoMessageReads: true })
  for (const id of released) cluster.restart(id, { twoMessageReads: false })
  cluster.elect(1)
  write(cluster, 1, 'a')
  beat(cluster, 1)
  return cluster
}

function write(cluster, id, value) {
  cluster.propose(id, value)
  cluster.settle()
}

function beat(cluster, id) {
  cluster.tick(id)
  cluster.settle()
}

function change(cluster, steps, transition = 'auto') {
  for (const { nodeId } of steps) if (!cluster.members.has(nodeId)) cluster.add(nodeId, firstThree)
  cluster.change(1, steps, transition)
  cluster.settle()
  beat(cluster, 1)
}

/** From now on, these members hear only each other, and so do the rest. */
function split(cluster, ...side) {
  cluster.lose = (m) => side.includes(m.from) !== side.includes(m.to)
}

/** Asks for a read, and takes its messages off the network. */
function ask(cluster, id, name = 'r') {
  cluster.node(id).readIndex(utf8(name))
  cluster.work()
  return cluster.network.splice(0)
}

/** Delivers the messages and all that follow from them, through the codec. Returns them as `type from>to`. */
function run(cluster, messages) {
  const sent = []
  cluster.network.push(...messages)
  while (cluster.network.length > 0) {
    cluster.network = cluster.network.map((m) => {
      sent.push(`${m.type.slice(3)} ${m.from}>${m.to}`)
      const writer = new ByteWriter(64)
      encodeMessage(writer, m)
      return decodeMessage(new ByteReader(writer.take()))
    })
    cluster.deliver()
    cluster.work()
  }
  return sent
}

const read = (cluster, id, name = 'r') => run(cluster, ask(cluster, id, name))

const round = ['Heartbeat 1>2', 'Heartbeat 1>3', 'HeartbeatResp 2>1', 'HeartbeatResp 3>1']

describe('the messages of a read', () => {
  test('a voter of three needs a request and an answer', () => {
    const cluster = led()
    expect(read(cluster, 3)).toEqual(['ReadIndex 3>1', 'ReadIndexResp 1>3'])
    expect(cluster.at(3).reads).toEqual([['r', 2]])
  })

  test('the leader of three asks only the voter that was the first to echo', () => {
    const cluster = led()
    expect(read(cluster, 1)).toEqual(['Heartbeat 1>2', 'HeartbeatResp 2>1'])
    expect(cluster.at(1).reads).toEqual([['r', 2]])
  })

  test('if that voter is silent, the next tick confirms the read and chooses the other', () => {
    const cluster = led()
    cluster.isolate(2)
    read(cluster, 1)
    expect(cluster.at(1).reads).toEqual([])
    beat(cluster, 1)
    expect(cluster.at(1).reads).toEqual([['r', 2]])
    expect(read(cluster, 1, 's')).toEqual(['Heartbeat 1>3', 'HeartbeatResp 3>1'])
  })

  test('a read does not wait for a voter that is known to be unreachable', () => {
    const cluster = led()
    cluster.isolate(2)
    cluster.node(1).reportUnreachable(2)
    read(cluster, 1)
    expect(cluster.at(1).reads).toEqual([['r', 2]])
  })

  test('by default the core takes the whole round, and names no term', () => {
    const cluster = new Cluster(3)
    cluster.elect(1)
    beat(cluster, 1)
    const terms = new Set()
    cluster.lose = (m) => void terms.add(m.logTerm)
    expect(read(cluster, 3)).toEqual(['ReadIndex 3>1', ...round, 'ReadIndexResp 1>3'])
    expect(read(cluster, 1)).toEqual(round)
    expect([...terms]).toEqual([0])
  })

  test.each([
    ['the leader', [1]],
    ['the followers', [2, 3]],
  ])('without the option on %s, reads take the whole round', (_, released) => {
    const cluster = led(3, released)
    expect(read(cluster, 3)).toEqual(['ReadIndex 3>1', ...round, 'ReadIndexResp 1>3'])
    expect(read(cluster, 1)).toEqual(round)
    expect([cluster.at(1).reads, cluster.at(3).reads]).toEqual([[['r', 2]], [['r', 2]]])
  })
})

describe('who is a quorum', () => {
  test('a learner that is cut off with a deposed leader gets no answer', () => {
    const cluster = led()
    change(cluster, [{ type: 'addLearner', nodeId: 4 }])
    const messages = read(cluster, 4, 'before')
    split(cluster, 1, 4)
    cluster.elect(2)
    write(cluster, 2, 'b')
    read(cluster, 4)
    expect(cluster.at(4).reads).toEqual([['before', 3]])
    expect(messages).toHaveLength(8)
  })

  test('two of five voters get no answer while the other three move on', () => {
    const cluster = led(5)
    split(cluster, 1, 2)
    cluster.elect(3)
    write(cluster, 3, 'b')
    read(cluster, 2)
    read(cluster, 1)
    expect([cluster.at(1).reads, cluster.at(2).reads]).toEqual([[], []])
  })

  test.each([4, 5])('with %i voters, reads take the whole round', (voters) => {
    const cluster = led(voters)
    expect(read(cluster, 2)).toHaveLength(2 * voters)
    expect(read(cluster, 1)).toHaveLength(2 * voters - 2)
    expect([cluster.at(1).reads, cluster.at(2).reads]).toEqual([[['r', 2]], [['r', 2]]])
  })

  test('in a joint configuration, only a voter of both halves is answered at once', () => {
    const cluster = led()
    change(cluster, [add(4), remove(3)], 'jointExplicit')
    expect([2, 3, 4].map((id) => read(cluster, id).length)).toEqual([2, 8, 8])
  })

  test('a majority of the old half gets no answer once the new half has gone on alone', () => {
    const cluster = led()
    change(cluster, [add(4), add(5)], 'jointExplicit')
    cluster.stall(1, 'MsgStorageApply')
    change(cluster, [])
    split(cluster, 1, 2)
    cluster.elect(3)
    write(cluster, 3, 'b')
    expect(cluster.node(1).configuration.outgoing).toEqual([1, 2, 3])
    read(cluster, 2)
    expect(cluster.at(2).reads).toEqual([])
  })

  test('a majority of the new half gets no answer while the old half goes on alone', () => {
    const cluster = led(5)
    cluster.lose = (m) => m.to >= 3 && m.commit >= 3
    change(cluster, [remove(4), remove(5)], 'jointExplicit')
    split(cluster, 1, 2)
    cluster.elect(3)
    expect(cluster.node(1).configuration.incoming).toEqual([1, 2, 3])
    expect([cluster.commit(1), cluster.commit(3)]).toEqual([3, 4])
    read(cluster, 2)
    expect(cluster.at(2).reads).toEqual([])
  })

  test('while the leader has not applied a change, the others cannot get far enough to elect without the two', () => {
    const cluster = led()
    cluster.stall(1, 'MsgStorageApply')
    change(cluster, [add(4)])
    change(cluster, [add(5)])
    // The leader does not know the new members, so they get the log from elsewhere.
    for (const id of [4, 5]) {
      cluster.at(id).storage.append(cluster.at(3).storage.entries(1, 5, Infinity))
      cluster.restart(id)
    }
    split(cluster, 1, 2)
    cluster.node(3).campaign()
    cluster.settle()
    expect([cluster.node(3).term, cluster.node(3).isLeader]).toEqual([2, false])
    expect(read(cluster, 2)).toHaveLength(2)
    expect(cluster.at(2).reads).toEqual([['r', 4]])
  })

  test('a voter that was removed does not count', () => {
    const cluster = led()
    change(cluster, [remove(3)])
    cluster.isolate(2)
    expect(read(cluster, 3)).toEqual(['ReadIndex 3>1', 'Heartbeat 1>2'])
  })

  test('a leader that has become a learner does not count', () => {
    const cluster = led()
    change(cluster, [add(4)])
    change(cluster, [{ type: 'addLearner', nodeId: 1 }])
    split(cluster, 1, 2)
    cluster.elect(3)
    write(cluster, 3, 'b')
    read(cluster, 2)
    expect([cluster.node(1).isLeader, cluster.at(2).reads]).toEqual([true, []])
  })

  test('the leader does not ask a voter that was removed', () => {
    const cluster = led()
    cluster.change(1, [remove(2)])
    cluster.settle()
    expect(read(cluster, 1)).toEqual(['Heartbeat 1>3', 'HeartbeatResp 3>1'])
  })
})

describe('the log of the follower', () => {
  test('the answer commits its entry, so the read waits for no other message', () => {
    const cluster = led()
    cluster.lose = (m) => m.type === 'MsgApp' && m.entries.length === 0
    write(cluster, 1, 'b')
    expect(cluster.at(3).applied).toEqual(['a'])
    read(cluster, 3)
    expect(cluster.at(3).applied).toEqual(['a', 'b'])
  })

  test('an answer that overtakes its entry commits it when it arrives, and nothing after it', () => {
    const cluster = led()
    const late = []
    cluster.lose = (m) => m.type === 'MsgApp' && (m.index > 2 || m.to === 3) && late.push(m) > 0
    cluster.propose(1, 'b')
    cluster.propose(1, 'c')
    cluster.settle()
    read(cluster, 3)
    expect([cluster.at(3).reads, cluster.commit(3)]).toEqual([[['r', 3]], 2])
    for (const m of late) if (m.to === 3 && m.entries.length > 0) cluster.node(3).step(m)
    cluster.work()
    expect([cluster.terms(3).length, cluster.at(3).applied]).toEqual([4, ['a', 'b']])
  })

  test('a follower whose log differs commits nothing until it is repaired', () => {
    const cluster = led()
    cluster.isolate(1)
    for (const value of ['x', 'y']) write(cluster, 1, value)
    cluster.elect(2)
    write(cluster, 2, 'b')
    cluster.lose = (m) => m.type === 'MsgApp'
    beat(cluster, 2)
    expect(read(cluster, 1)).toHaveLength(2)
    expect([cluster.at(1).reads, cluster.terms(1), cluster.at(1).applied]).toEqual([[['r', 4]], [1, 1, 1, 1], ['a']])
    cluster.heal()
    beat(cluster, 2)
    expect(cluster.at(1).applied).toEqual(['a', 'b'])
  })
})

/** Members 2 and 3 elect 2 and commit entry 4, unknown to member 1. Afterwards 1 and 3 are cut off from 2. */
function depose(cluster) {
  cluster.isolate(1)
  cluster.elect(2)
  write(cluster, 2, 'b')
  cluster.isolate(2)
}

describe('a deposed leader', () => {
  test('its own read is not confirmed by the voter that it asks', () => {
    const cluster = led()
    depose(cluster)
    cluster.heal()
    const messages = read(cluster, 1)
    expect([cluster.at(1).reads, messages]).toEqual([[], ['Heartbeat 1>2']])
  })

  test('it does not answer a request that names a later term', () => {
    const cluster = led()
    depose(cluster)
    const [request] = ask(cluster, 3)
    expect(run(cluster, [{ ...request, to: 1 }])).toEqual(['ReadIndex 3>1', 'Heartbeat 1>2', 'Heartbeat 1>3'])
  })

  test('a delayed and duplicated request confirms no other read', () => {
    const cluster = led()
    const [request] = ask(cluster, 3, 'early')
    depose(cluster)
    read(cluster, 1, 'late')
    read(cluster, 3, 'late')
    run(cluster, [request, request])
    expect([cluster.at(1).reads, cluster.at(3).reads]).toEqual([[], []])
  })

  test('a delayed and duplicated echo confirms no later read', () => {
    const cluster = led()
    cluster.network = ask(cluster, 1, 'early')
    cluster.deliver()
    cluster.work()
    const [echo] = cluster.network.splice(0)
    depose(cluster)
    ask(cluster, 1, 'late')
    cluster.heal()
    run(cluster, [echo, echo])
    expect(cluster.at(1).reads).toEqual([['early', 2]])
  })

  test('a request that it passes on to its successor takes the whole round', () => {
    const cluster = led()
    const requests = ask(cluster, 3)
    cluster.elect(2)
    expect(run(cluster, requests).slice(0, 4)).toEqual([
      'ReadIndex 3>1',
      'ReadIndex 3>2',
      'Heartbeat 2>1',
      'Heartbeat 2>3',
    ])
    expect(cluster.at(3).reads).toEqual([['r', 3]])
  })
})

describe('the disk of the follower', () => {
  test('a follower that restarts after a vote does not return to the deposed leader', () => {
    const cluster = led()
    depose(cluster)
    cluster.restart(3)
    beat(cluster, 1)
    read(cluster, 3, 'cut off')
    cluster.heal()
    beat(cluster, 2)
    read(cluster, 3)
    expect(cluster.at(3).reads).toEqual([['r', 4]])
  })

  test('a follower that has lost its disk and kept its id reaches no index, and stops at the next heartbeat', () => {
    const cluster = led()
    depose(cluster)
    cluster.add(3, firstThree)
    write(cluster, 1, 'x')
    read(cluster, 3)
    expect([cluster.at(3).reads, cluster.commit(3)]).toEqual([[['r', 2]], 0])
    cluster.tick(1)
    cluster.work()
    expect(() => cluster.deliver()).toThrow(expect.objectContaining({ code: 'LogDamaged' }))
  })

  test('a term that is lost in a crash has elected nobody, so the earlier term still counts', () => {
    const cluster = led()
    cluster.isolate(1)
    cluster.stall(3, 'MsgStorageAppend')
    cluster.node(2).campaign()
    cluster.settle()
    expect(cluster.node(3).term).toBe(2)
    cluster.restart(3)
    cluster.isolate(2)
    beat(cluster, 1)
    read(cluster, 3)
    expect([cluster.at(3).reads, cluster.node(2).isLeader]).toEqual([[['r', 2]], false])
  })

  test('a request names the term in memory, and does not wait until that is synced', () => {
    const cluster = led()
    cluster.stall(3, 'MsgStorageAppend')
    cluster.elect(2)
    expect(read(cluster, 3)).toEqual(['ReadIndex 3>2', 'ReadIndexResp 2>3'])
    expect([cluster.at(3).reads, cluster.at(3).storage.initialState().hardState.term]).toEqual([[['r', 3]], 1])
  })
})

describe('a change of leader', () => {
  test('a new leader holds a request until it has committed in its term', () => {
    const cluster = led()
    cluster.lose = (m) => m.commit === 3
    write(cluster, 1, 'b')
    cluster.lose = (m) => m.type === 'MsgApp'
    cluster.elect(2)
    beat(cluster, 2)
    expect([cluster.commit(1), cluster.commit(2)]).toEqual([3, 2])
    expect(read(cluster, 3)).toEqual(['ReadIndex 3>2'])
    cluster.heal()
    beat(cluster, 2)
    expect(cluster.at(3).reads).toEqual([['r', 4]])
  })

  test('a request is held during a transfer, and a target that campaigns late makes no read stale', () => {
    const cluster = led()
    cluster.node(1).transferLeadership(3)
    cluster.work()
    const orders = cluster.network.splice(0)
    expect(read(cluster, 2, 'during')).toEqual(['ReadIndex 2>1'])
    cluster.tick(1, 10)
    cluster.settle()
    cluster.lose = (m) => m.to === 1
    run(cluster, orders)
    write(cluster, 3, 'b')
    cluster.heal()
    read(cluster, 1, 'after')
    read(cluster, 2, 'after')
    expect([cluster.node(1).isLeader, cluster.at(1).reads]).toEqual([true, []])
    expect(cluster.at(2).reads).toEqual([
      ['during', 2],
      ['after', 4],
    ])
  })
})

test('no read is stale under random faults and changes of members', () => {
  const options = { twoMessageReads: true, asyncStorageWrites: true, stepDownOnRemoval: true }
  let answered = 0
  for (let run = 0; run < 10; run++) {
    const world = new World(testSeed + run, { nodes: 3 + (run % 2), options, lockstep: false, membership: true })
    for (let i = 0; i < 6000; i++) world.step()
    world.checkLogs()
    answered += world.answered
  }
  expect(answered).toBeGreaterThan(20)
})
