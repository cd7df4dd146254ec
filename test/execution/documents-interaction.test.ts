/** How documents interact with the rest of the state: key history, leases, transactions and permissions. */
import { describe, expect, test } from 'vitest'
import { encodeValue, utf8 } from '../../base/index.ts'
import {
  decodeTxnResult,
  defineProgram,
  documentBounds,
  documentsBounds,
  encodeDocumentList,
  encodeDocumentRead,
  encodeLeaseGrantArgs,
  encodeLeaseRevokeArgs,
  encodeMergeArgs,
  encodeTxnArgs,
} from '../../execution/index.ts'
import { activateCommand } from '../support/activation.ts'
import { AuthHarness } from './auth/harness.ts'
import { DocumentHarness, Writer, eventsOf, hold, merge } from './documents-harness.ts'
import { MachineHarness, call, codeOf, payloadOf, put } from './harness.ts'

/** Returns the revisions that have watch events for ordinary keys. */
function keyRevisions(harness: MachineHarness): number[] {
  const revisions: number[] = []
  harness.machine.visitEvents(harness.machine.compactRevision, ({ revision }) => revisions.push(revision) > 0)
  return revisions
}

describe('typing', () => {
  test('takes nothing from the history of keys', () => {
    const harness = new DocumentHarness({ limits: { historyRevisions: 10 } })
    const ann = new Writer(2)
    for (let i = 0; i < 20; i++) {
      harness.run(put(`k${i}`, 'v'))
      for (let n = 0; n < i % 8; n++) harness.merge('a', ann.type('x'))
    }
    // One more is at the compact revision itself.
    expect(keyRevisions(harness).length).toBeGreaterThanOrEqual(11)
    expect(keyRevisions(harness).length).toBeLessThanOrEqual(13)
    const hash = harness.hash()
    harness.flush()
    harness.restart()
    harness.run(put('k', 'v'))
    expect(keyRevisions(harness).length).toBeLessThanOrEqual(13)
    expect(harness.hash()).not.toBe(hash)
  })

  test('takes a bounded number of marks, however long keys rest', () => {
    const harness = new DocumentHarness({ limits: { historyRevisions: 400 } })
    const ann = new Writer(2)
    const length = (): number =>
      (Reflect.get(harness.machine, 'retention') as { strong: { marks: unknown[] } }).strong.marks.length
    for (let i = 0; i < 120; i++) {
      harness.run(put('k', 'v'))
      harness.merge('a', ann.type('x'))
      harness.merge('a', ann.type('x'))
    }
    expect(length()).toBeLessThan(25)
    expect(harness.machine.compactRevision).toBe(0)
  })

  test('without flag 4 or documents, history is as long as it ever was', () => {
    const [plain, other] = [
      new MachineHarness({ limits: { historyRevisions: 10 } }),
      new DocumentHarness({ limits: { historyRevisions: 10 } }),
    ]
    for (const harness of [plain, other]) {
      for (let i = 0; i < 25; i++) harness.run(put('k', `${i}`))
      expect(harness.machine.compactRevision).toBe(15)
    }
  })
})

describe('a document with a lease', () => {
  const leased = (): DocumentHarness => {
    const harness = new DocumentHarness()
    harness.run(call('lease', 'grant', encodeLeaseGrantArgs(7, 5000)))
    expect(harness.try(merge('a', new Writer(2).type('x'), { lease: 8 }))).toBe('LeaseNotFound')
    const ann = new Writer(2)
    harness.merge('a', ann.type('hello'), { lease: 7 })
    harness.merge('a', ann.type('!'))
    harness.run(hold('a'))
    return harness
  }

  test('ends with it, whole, and watchers hear of it', () => {
    const harness = leased()
    harness.flush()
    harness.restart()
    harness.apply([put('k', 'v')], 5000)
    expect(harness.list().documents).toEqual([])
    expect(eventsOf(harness, 4)).toEqual(['4 deleted a'])
    harness.merge('a', new Writer(3).type('new'))
    harness.flush()
    harness.restart()
    expect(harness.open('a').text('body').toString()).toBe('new')
  })

  test('ends when a program revokes the lease', () => {
    const program = defineProgram({
      name: 'ender',
      version: 1,
      methods: {
        end(tx) {
          tx.leases.revoke(7)
          return null
        },
      },
    })
    const harness = new DocumentHarness({ programs: [program] })
    const { programs } = harness.machine.activation.offer
    harness.run(activateCommand({ programs, flags: [] }))
    harness.run(call('lease', 'grant', encodeLeaseGrantArgs(7, 5000)))
    harness.merge('a', new Writer(2).type('hello'), { lease: 7 })
    expect(codeOf(harness.run(call('ender', 'end', encodeValue(null))))).toBe('ok')
    expect(eventsOf(harness, 2)).toEqual(['2 deleted a'])
    expect(harness.machine.revision).toBe(2)
  })

  test('ends with others of the lease in one revision', () => {
    const harness = leased()
    harness.merge('b', new Writer(2).type('b'), { lease: 7 })
    expect(codeOf(harness.run(call('lease', 'revoke', encodeLeaseRevokeArgs(7))))).toBe('ok')
    expect(eventsOf(harness, 5)).toEqual(['5 deleted a', '5 deleted b'])
  })
})

describe('the condition that a document is unchanged', () => {
  const ask = (harness: MachineHarness, created: number, revision: number): boolean | string => {
    const conditions = [{ target: 'unchanged' as const, document: utf8('a'), created, revision }]
    const result = harness.run(call('kv', 'txn', encodeTxnArgs({ conditions, success: [], failure: [] })))
    return codeOf(result) === 'ok' ? decodeTxnResult(payloadOf(result)).succeeded : codeOf(result)
  }

  test('holds for the same document until the next merge', () => {
    const [harness, ann] = [new DocumentHarness(), new Writer(2)]
    expect([ask(harness, 0, 0), ask(harness, 1, 1)]).toEqual([true, false])
    harness.merge('a', ann.type('x'))
    expect([ask(harness, 1, 1), ask(harness, 1, 5), ask(harness, 0, 0)]).toEqual([true, true, false])
    expect(harness.fold('a')).toBe('ok')
    expect(ask(harness, 1, 1)).toBe(true)
    harness.merge('a', ann.type('x'))
    expect([ask(harness, 1, 1), ask(harness, 1, 3)]).toEqual([false, true])
    harness.delete('a')
    expect([ask(harness, 1, 3), ask(harness, 0, 0)]).toEqual([false, true])
  })

  test('is no condition until flag 4 is on', () => {
    expect(ask(new MachineHarness({ activate: false }), 0, 0)).toBe('MalformedFrame')
  })
})

test('who may read or change a document is who may do that with the key of its name', () => {
  const harness = new AuthHarness()
  harness.run(activateCommand({ programs: [], flags: [2, 3, 4] }))
  harness.addUser('ann')
  harness.addUser('bob')
  harness.grant('ann', 'readwrite', 'notes/', 'notes0')
  harness.grant('bob', 'read', 'notes/1')
  harness.enable()
  const tries = (user: string, key: string): string[] => {
    const update = new Writer(user === 'ann' ? 2 : 3).type('x')
    const args = encodeMergeArgs({ key: utf8(key), created: 0, fresh: 0, only: 0, lease: 0, update })
    const read = harness.ask(user, 'nitro documents', 'read', encodeDocumentRead(utf8(key), 0))
    const [start, end] = documentBounds(key)
    const watch = harness.machine.gate.watch(harness.user(user), start, end)?.code ?? 'ok'
    return [harness.for(user, 'nitro documents', 'merge', args), read, watch]
  }
  const no = 'PermissionDenied'
  expect(tries('ann', 'notes/1')).toEqual(['ok', 'ok', 'ok'])
  expect(tries('ann', 'other')).toEqual([no, no, no])
  expect(tries('bob', 'notes/1')).toEqual([no, 'ok', 'ok'])
  expect(tries('bob', 'notes/12')).toEqual([no, no, no])
  const list = (user: string, prefix: string): string[] => [
    harness.ask(user, 'nitro documents', 'list', encodeDocumentList(utf8(prefix), new Uint8Array(), 0)),
    harness.machine.gate.watch(harness.user(user), ...documentsBounds(prefix))?.code ?? 'ok',
  ]
  expect([list('ann', 'notes/'), list('ann', ''), list('bob', 'notes/1')]).toEqual([
    ['ok', 'ok'],
    [no, no],
    [no, no],
  ])
  expect(list('root', '')).toEqual(['ok', 'ok'])
})
