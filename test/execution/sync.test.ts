/**
 * The rules of the sync program (locks and semaphores): which requests are granted, in which order, with which fencing
 * token, and how a grant ends.
 */
import { describe, expect, it } from 'vitest'
import { text, utf8 } from '../../base/index.ts'
import { decodeSyncEntry, decodeSyncKey, syncKey, syncKinds } from '../../execution/index.ts'
import { activateAll } from '../support/activation.ts'
import { codeOf, errorOf, numbered, open } from './harness.ts'
import {
  acquire,
  acquireId,
  book,
  door,
  sessions,
  shared,
  writer,
  answerOf,
  cancel,
  cancelOf,
  heldBy,
  inspect,
  keepAlive,
  proclaim,
  release,
  resource,
  revoke,
  queueOf,
  tokenOf,
} from './sync-harness.ts'

describe('a lock', () => {
  it('is granted at once when it is free, with the revision of the grant as its token', () => {
    const harness = sessions()
    const answer = answerOf(harness.run(acquire(door, 1, 1)))
    expect(answer).toEqual({ outcome: 'granted', revision: 1, sequence: 1, token: 1 })
    expect(harness.machine.revision).toBe(1)
  })

  it('is handed over in the order of arrival, each grant in a revision of its own', () => {
    const harness = sessions()
    const answers = harness.apply([1, 2, 3, 4].map((n) => acquire(door, n, n))).map(answerOf)
    expect(answers.slice(1)).toEqual([
      { outcome: 'queued', revision: 2, sequence: 2, ahead: 1 },
      { outcome: 'queued', revision: 3, sequence: 3, ahead: 2 },
      { outcome: 'queued', revision: 4, sequence: 4, ahead: 3 },
    ])
    const order: number[] = []
    let token = 1
    for (let holder = 1; holder <= 4; holder++) {
      expect(queueOf(harness, door).holders).toEqual([holder])
      order.push(heldBy(harness, door, holder))
      expect(codeOf(harness.run(release(door, token)))).toBe('ok')
      token = heldBy(harness, door, holder + 1)
    }
    expect(order).toEqual([1, 6, 8, 10])
    expect(queueOf(harness, door)).toEqual({ holders: [], waiters: [] })
  })

  it('is never shared by two acquisitions of one session', () => {
    const harness = sessions()
    harness.apply([acquire(door, 1, 1), acquire(door, 2, 1)])
    expect(queueOf(harness, door)).toEqual({ holders: [1], waiters: [2] })
  })

  it('is asked for again without queueing twice, and answers where it stands', () => {
    const harness = sessions()
    harness.apply([acquire(door, 1, 1), acquire(door, 2, 2)])
    const [holder, waiter] = harness.apply([acquire(door, 1, 1), acquire(door, 2, 2)]).map(answerOf)
    expect(holder).toEqual({ outcome: 'granted', revision: 2, sequence: 1, token: 1 })
    expect(waiter).toEqual({ outcome: 'queued', revision: 2, sequence: 2, ahead: 1 })
    harness.run(release(door, 1))
    expect(answerOf(harness.run(acquire(door, 2, 2)))).toMatchObject({ outcome: 'granted', sequence: 2, token: 4 })
    expect(queueOf(harness, door)).toEqual({ holders: [2], waiters: [] })
  })

  it('refuses an acquire id that is of another lease or resource', () => {
    const harness = sessions()
    harness.run(acquire(door, 1, 1))
    const results = harness.apply([acquire(door, 1, 2), acquire(resource('gate'), 1, 1), cancel(door, 1, 2)])
    expect(results.map(codeOf)).toEqual(['InvalidArgument', 'InvalidArgument', 'InvalidArgument'])
    expect(harness.machine.revision).toBe(1)
  })

  it('tells who holds it to those who do not wait, and leaves nothing of them', () => {
    const harness = sessions()
    harness.apply([acquire(door, 1, 1, { value: utf8('v') }), acquire(door, 2, 2)])
    const answer = answerOf(harness.run(acquire(door, 3, 3, { wait: false })))
    expect(answer).toMatchObject({ outcome: 'held', revision: 2, waiting: 1, holding: 1 })
    expect(answer).toMatchObject({
      holders: [{ token: 1, lease: 1, label: utf8('label 1'), value: utf8('v'), acquireId: acquireId(1) }],
    })
    expect(queueOf(harness, door)).toEqual({ holders: [1], waiters: [2] })
    harness.apply([release(door, 1), release(door, 4)])
    expect(answerOf(harness.run(acquire(door, 3, 3, { wait: false })))).toMatchObject({ outcome: 'granted' })
  })

  it('needs a session that is there', () => {
    const harness = sessions()
    expect(codeOf(harness.run(acquire(door, 1, 9)))).toBe('LeaseNotFound')
    expect(codeOf(harness.apply([acquire(door, 1, 1)], 10_000)[0] as Uint8Array)).toBe('LeaseNotFound')
    expect(harness.machine.revision).toBe(0)
  })

  it('is released by its token only, and once', () => {
    const harness = sessions()
    harness.apply([acquire(door, 1, 1), acquire(door, 2, 2)])
    const wrong = [release(door, 2), release(resource('gate'), 1), release(resource('door', 2), 1)]
    expect(harness.apply(wrong).map(codeOf)).toEqual(['NotHeld', 'NotHeld', 'NotHeld'])
    expect(harness.apply([release(door, 1), release(door, 1)]).map(codeOf)).toEqual(['ok', 'NotHeld'])
    expect(queueOf(harness, door)).toEqual({ holders: [2], waiters: [] })
  })

  it('is another one in another namespace, and names may hold any bytes', () => {
    const harness = sessions()
    const names = [resource('a', 1, 'b'), resource('', 1, 'ab'), resource('ab', 1, ''), resource('a/b\0', 1, 'b')]
    const answers = harness.apply(names.map((at, n) => acquire(at, n, 1))).map(answerOf)
    expect(answers.map(({ outcome }) => outcome)).toEqual(['granted', 'granted', 'granted', 'granted'])
  })

  it('is acquired once by a numbered command, however late its copy comes', () => {
    const harness = sessions()
    harness.run(open(1))
    const command = acquire(door, 1, 1, {}, numbered(1, 1))
    const first = harness.run(command)
    expect(tokenOf(first)).toBe(1)
    harness.run(release(door, 1))
    expect(harness.run(command)).toEqual(first)
    expect(queueOf(harness, door)).toEqual({ holders: [], waiters: [] })
  })
})

describe('what ends', () => {
  it('a lease gives its grants to the next, whose token is higher, in the same entry', () => {
    const harness = sessions()
    harness.apply([acquire(door, 1, 1), acquire(door, 2, 2)])
    harness.apply([keepAlive(2)], 5000)
    harness.apply([], 10_000)
    expect(queueOf(harness, door)).toEqual({ holders: [2], waiters: [] })
    expect(heldBy(harness, door, 2)).toBe(4)
  })

  it('a revoked lease does so, too, and takes its waiters out', () => {
    const harness = sessions()
    harness.apply([acquire(door, 1, 1), acquire(door, 2, 2), acquire(door, 3, 1), acquire(door, 4, 4)])
    harness.run(revoke(1))
    expect(queueOf(harness, door)).toEqual({ holders: [2], waiters: [4] })
    harness.run(revoke(2))
    expect(queueOf(harness, door)).toEqual({ holders: [4], waiters: [] })
  })

  it('a waiter whose lease is due but not swept is passed over', () => {
    const harness = sessions({ limits: { leaseExpiriesPerEntry: 1 } })
    harness.apply([acquire(door, 1, 5), acquire(door, 2, 4), acquire(door, 3, 3)])
    harness.apply([keepAlive(3)], 9000)
    // Leases 1, 2, 4 and 5 are due now; one of them is swept.
    harness.apply([], 10_000)
    expect(harness.machine.leaseCount).toBe(4)
    expect(queueOf(harness, door)).toEqual({ holders: [], waiters: [3] })
    expect(answerOf(harness.apply([acquire(door, 3, 3)], 9000)[0])).toMatchObject({ outcome: 'granted' })
  })

  it('a lock that is held by nobody who counts is free to one who does not wait', () => {
    const harness = sessions({ limits: { leaseExpiriesPerEntry: 1 } })
    harness.apply([acquire(door, 1, 5), acquire(door, 2, 4)])
    harness.apply([keepAlive(3)], 9000)
    const [refused, granted] = harness.apply([release(door, 1), acquire(door, 3, 3, { wait: false })], 10_000)
    expect([codeOf(refused as Uint8Array), answerOf(granted).outcome]).toEqual(['NotHeld', 'granted'])
    expect(queueOf(harness, door)).toEqual({ holders: [3], waiters: [] })
  })

  it('a grant that was held for as long as it may be goes to the next', () => {
    const harness = sessions()
    harness.apply([acquire(door, 1, 1, { maxHoldMs: 3000 }), acquire(door, 2, 2, { maxHoldMs: 2000 })], 1000)
    expect(harness.machine.nextDeadline).toBe(4000)
    expect(inspect(harness, door, 0, 1500).holders[0]).toMatchObject({
      maxHoldMs: 3000,
      deadline: 4000,
      remainingMs: 2500,
    })
    harness.apply([], 3999)
    expect(queueOf(harness, door)).toEqual({ holders: [1], waiters: [2] })
    harness.apply([], 4500)
    expect(queueOf(harness, door)).toEqual({ holders: [2], waiters: [] })
    // The second holder's time limit starts at its grant.
    expect(harness.machine.nextDeadline).toBe(6500)
    expect(codeOf(harness.apply([release(door, 1)], 4500)[0] as Uint8Array)).toBe('NotHeld')
    harness.apply([], 6500)
    expect(queueOf(harness, door)).toEqual({ holders: [], waiters: [] })
    expect(harness.machine.nextDeadline).toBe(10_000)
  })

  it('where log time may lie back, a grant lasts longer than its holder is told', () => {
    const harness = sessions({ leaseGraceMs: 1_500 })
    harness.apply([acquire(door, 1, 1, { maxHoldMs: 3000 }), acquire(door, 2, 2)], 1000)
    expect(inspect(harness, door, 0, 1500).holders[0]).toMatchObject({ remainingMs: 2500 })
    harness.apply([], 5499)
    expect(queueOf(harness, door)).toEqual({ holders: [1], waiters: [2] })
    expect(inspect(harness, door, 0, 5499).holders[0]).toMatchObject({ remainingMs: 0 })
    harness.apply([], 5500)
    expect(queueOf(harness, door)).toEqual({ holders: [2], waiters: [] })
  })

  it('leases and grants end in the order of their deadlines, as many as one entry may', () => {
    const harness = sessions({ limits: { leaseExpiriesPerEntry: 2 } })
    const gates = [1, 2, 3].map((n) => resource(`gate ${n}`))
    harness.apply(gates.map((at, n) => acquire(at, n, 5, { maxHoldMs: 3000 - n * 1000 })))
    harness.apply([], 9000)
    const left = gates.filter((at) => harness.get(syncKey(at, gates.indexOf(at) + 1)) !== undefined)
    expect(left).toEqual([gates[0]])
    expect(inspect(harness, gates[0] as (typeof gates)[0]).holding).toBe(0)
    harness.apply([], 9000)
    expect(harness.machine.keyCount).toBe(0)
  })
})

describe('a cancel', () => {
  it('takes a waiter out, and gives back what was granted meanwhile', () => {
    const harness = sessions()
    harness.apply([acquire(door, 1, 1), acquire(door, 2, 2), acquire(door, 3, 3)])
    expect(cancelOf(harness.run(cancel(door, 2, 2)))).toBe('removed')
    expect(cancelOf(harness.run(cancel(door, 1, 1)))).toBe('released')
    expect(queueOf(harness, door)).toEqual({ holders: [3], waiters: [] })
  })

  it('that comes before its acquire wins, as long as the lease lives', () => {
    const harness = sessions()
    expect(harness.apply([cancel(door, 1, 1), cancel(door, 1, 1)]).map(cancelOf)).toEqual(['remembered', 'remembered'])
    expect(harness.machine.revision).toBe(1)
    harness.flush()
    harness.restart()
    const refused = errorOf(harness.run(acquire(door, 1, 1)))
    expect([refused.code, refused.executed]).toEqual(['Cancelled', 'no'])
    expect(answerOf(harness.run(acquire(door, 2, 1))).outcome).toBe('granted')
    harness.run(revoke(1))
    expect(harness.machine.keyCount).toBe(0)
  })

  it('is forgotten after two windows of later ones, so that they never fill a lease', () => {
    const harness = sessions({ limits: { sessionWindow: 2, leaseKeys: 7 } })
    activateAll(harness.machine)
    harness.apply([acquire(door, 100, 1), cancel(door, 99, 2)])
    for (let id = 30; id > 0; id--) {
      expect(cancelOf(harness.run(cancel(door, id, 1)))).toBe('remembered')
      expect(codeOf(harness.run(acquire(door, Math.min(30, id + 4), 1)))).toBe('Cancelled')
      harness.flush()
      harness.restart()
    }
    expect(codeOf(harness.run(acquire(door, 99, 2)))).toBe('Cancelled')
    expect(queueOf(harness, door)).toEqual({ holders: [100], waiters: [] })
  })

  it('for a lease that is gone leaves nothing', () => {
    const harness = sessions()
    expect(cancelOf(harness.run(cancel(door, 1, 9)))).toBe('remembered')
    expect(harness.machine.revision).toBe(0)
  })

  it('of a writer at the head lets the readers behind it in', () => {
    const harness = sessions()
    harness.apply([acquire(book, 1, 1, shared), acquire(book, 2, 2, writer), acquire(book, 3, 3, shared)])
    expect(queueOf(harness, book)).toEqual({ holders: [1], waiters: [2, 3] })
    harness.run(cancel(book, 2, 2))
    expect(queueOf(harness, book)).toEqual({ holders: [1, 3], waiters: [] })
  })
})

describe('what is shared', () => {
  it('has readers together, each under a token of its own, and a writer alone', () => {
    const harness = sessions()
    harness.apply([acquire(book, 1, 1, writer), acquire(book, 2, 2, shared), acquire(book, 3, 3, shared)])
    harness.run(release(book, 1))
    expect(queueOf(harness, book)).toEqual({ holders: [2, 3], waiters: [] })
    const tokens = inspect(harness, book).holders.map(({ token }) => token)
    expect(tokens).toEqual([5, 6])
    expect(answerOf(harness.run(acquire(book, 4, 4, writer)))).toMatchObject({ outcome: 'queued', ahead: 2 })
    harness.run(release(book, 6))
    expect(queueOf(harness, book)).toEqual({ holders: [2], waiters: [4] })
    harness.run(release(book, 5))
    expect(queueOf(harness, book)).toEqual({ holders: [4], waiters: [] })
  })

  it('is fair: readers that come after a waiting writer wait behind it, those without patience are refused', () => {
    const harness = sessions()
    harness.apply([acquire(book, 1, 1, shared), acquire(book, 2, 2, writer)])
    const [patient, hasty] = harness
      .apply([acquire(book, 3, 3, shared), acquire(book, 4, 4, { ...shared, wait: false })])
      .map(answerOf)
    expect([patient?.outcome, hasty?.outcome]).toEqual(['queued', 'held'])
    harness.run(release(book, 1))
    expect(queueOf(harness, book)).toEqual({ holders: [2], waiters: [3] })
  })

  it('has as many holders as its capacity, and all must agree about it', () => {
    const harness = sessions()
    const pool = resource('pool', syncKinds.semaphore)
    const permit = { mode: 'shared', capacity: 2 } as const
    harness.apply([acquire(pool, 1, 1, permit), acquire(pool, 2, 2, permit), acquire(pool, 3, 3, permit)])
    expect(queueOf(harness, pool)).toEqual({ holders: [1, 2], waiters: [3] })
    const refused = errorOf(harness.run(acquire(pool, 4, 4, { ...permit, capacity: 3 })))
    expect(refused).toMatchObject({ code: 'CapacityMismatch', details: { capacity: 2 } })
    harness.run(release(pool, 2))
    expect(queueOf(harness, pool)).toEqual({ holders: [1, 3], waiters: [] })
    harness.apply([revoke(1), revoke(3)])
    expect(answerOf(harness.run(acquire(pool, 4, 4, { ...permit, capacity: 3 }))).outcome).toBe('granted')
  })
})

describe('a proclamation', () => {
  it('replaces the value of a holder, keeps its token, and is seen at its key', () => {
    const harness = sessions()
    const seat = resource('seat', syncKinds.leader)
    harness.apply([acquire(seat, 1, 1, { value: utf8('a'), maxHoldMs: 5000 }), acquire(seat, 2, 2)], 100)
    expect(harness.apply([proclaim(seat, 1, 'b'), proclaim(seat, 2, 'c')], 200).map(codeOf)).toEqual(['ok', 'NotHeld'])
    const key = syncKey(seat, 1)
    const record = harness.getRecord(key)
    expect(record).toMatchObject({ modRevision: 3, version: 2, lease: 1 })
    const entry = decodeSyncEntry(record?.value as Uint8Array)
    expect({ ...entry, value: text(entry.value), label: text(entry.label) }).toEqual({
      acquireId: acquireId(1),
      mode: 'exclusive',
      capacity: 1,
      token: 1,
      sinceMs: 100,
      maxHoldMs: 5000,
      deadline: 5100,
      label: 'label 1',
      value: 'b',
    })
    expect(decodeSyncKey(key)).toEqual({ ...seat, sequence: 1 })
    harness.apply([], 5100)
    expect(codeOf(harness.run(proclaim(seat, 1, 'd')))).toBe('NotHeld')
  })
})
