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
import { AuthBox } from './auth/box.ts'
import { DocumentBox, Writer, eventsOf, hold, merge } from './documents-box.ts'
import { Box, call, codeOf, payloadOf, put } from './harness.ts'

/** Returns the revisions that have watch events for ordinary keys. */
function keyRevisions(box: Box): number[] {
  const revisions: number[] = []
  box.machine.visitEvents(box.machine.compactRevision, ({ revision }) => revisions.push(revision) > 0)
  return revisions
}

describe('typing', () => {
  test('takes nothing from the history of keys', () => {
    const box = new DocumentBox({ limits: { historyRevisions: 10 } })
    const ann = new Writer(2)
    for (let i = 0; i < 20; i++) {
      box.run(put(`k${i}`, 'v'))
      for (let n = 0; n < i % 8; n++) box.merge('a', ann.type('x'))
    }
    // One more is at the compact revision itself.
    expect(keyRevisions(box).length).toBeGreaterThanOrEqual(11)
    expect(keyRevisions(box).length).toBeLessThanOrEqual(13)
    const hash = box.hash()
    box.flush()
    box.restart()
    box.run(put('k', 'v'))
    expect(keyRevisions(box).length).toBeLessThanOrEqual(13)
    expect(box.hash()).not.toBe(hash)
  })

  test('takes a bounded number of marks, however long keys rest', () => {
    const box = new DocumentBox({ limits: { historyRevisions: 400 } })
    const ann = new Writer(2)
    const length = (): number =>
      (Reflect.get(box.machine, 'retention') as { strong: { marks: unknown[] } }).strong.marks.length
    for (let i = 0; i < 120; i++) {
      box.run(put('k', 'v'))
      box.merge('a', ann.type('x'))
      box.merge('a', ann.type('x'))
    }
    expect(length()).toBeLessThan(25)
    expect(box.machine.compactRevision).toBe(0)
  })

  test('without flag 4 or documents, history is as long as it ever was', () => {
    const [plain, other] = [
      new Box({ limits: { historyRevisions: 10 } }),
      new DocumentBox({ limits: { historyRevisions: 10 } }),
    ]
    for (const box of [plain, other]) {
      for (let i = 0; i < 25; i++) box.run(put('k', `${i}`))
      expect(box.machine.compactRevision).toBe(15)
    }
  })
})

describe('a document with a lease', () => {
  const leased = (): DocumentBox => {
    const box = new DocumentBox()
    box.run(call('lease', 'grant', encodeLeaseGrantArgs(7, 5000)))
    expect(box.try(merge('a', new Writer(2).type('x'), { lease: 8 }))).toBe('LeaseNotFound')
    const ann = new Writer(2)
    box.merge('a', ann.type('hello'), { lease: 7 })
    box.merge('a', ann.type('!'))
    box.run(hold('a'))
    return box
  }

  test('ends with it, whole, and watchers hear of it', () => {
    const box = leased()
    box.flush()
    box.restart()
    box.apply([put('k', 'v')], 5000)
    expect(box.list().documents).toEqual([])
    expect(eventsOf(box, 4)).toEqual(['4 deleted a'])
    box.merge('a', new Writer(3).type('new'))
    box.flush()
    box.restart()
    expect(box.open('a').text('body').toString()).toBe('new')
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
    const box = new DocumentBox({ programs: [program] })
    const { programs } = box.machine.activation.offer
    box.run(activateCommand({ programs, flags: [] }))
    box.run(call('lease', 'grant', encodeLeaseGrantArgs(7, 5000)))
    box.merge('a', new Writer(2).type('hello'), { lease: 7 })
    expect(codeOf(box.run(call('ender', 'end', encodeValue(null))))).toBe('ok')
    expect(eventsOf(box, 2)).toEqual(['2 deleted a'])
    expect(box.machine.revision).toBe(2)
  })

  test('ends with others of the lease in one revision', () => {
    const box = leased()
    box.merge('b', new Writer(2).type('b'), { lease: 7 })
    expect(codeOf(box.run(call('lease', 'revoke', encodeLeaseRevokeArgs(7))))).toBe('ok')
    expect(eventsOf(box, 5)).toEqual(['5 deleted a', '5 deleted b'])
  })
})

describe('the condition that a document is unchanged', () => {
  const ask = (box: Box, created: number, revision: number): boolean | string => {
    const conditions = [{ target: 'unchanged' as const, document: utf8('a'), created, revision }]
    const result = box.run(call('kv', 'txn', encodeTxnArgs({ conditions, success: [], failure: [] })))
    return codeOf(result) === 'ok' ? decodeTxnResult(payloadOf(result)).succeeded : codeOf(result)
  }

  test('holds for the same document until the next merge', () => {
    const [box, ann] = [new DocumentBox(), new Writer(2)]
    expect([ask(box, 0, 0), ask(box, 1, 1)]).toEqual([true, false])
    box.merge('a', ann.type('x'))
    expect([ask(box, 1, 1), ask(box, 1, 5), ask(box, 0, 0)]).toEqual([true, true, false])
    expect(box.fold('a')).toBe('ok')
    expect(ask(box, 1, 1)).toBe(true)
    box.merge('a', ann.type('x'))
    expect([ask(box, 1, 1), ask(box, 1, 3)]).toEqual([false, true])
    box.delete('a')
    expect([ask(box, 1, 3), ask(box, 0, 0)]).toEqual([false, true])
  })

  test('is no condition until flag 4 is on', () => {
    expect(ask(new Box({ activate: false }), 0, 0)).toBe('MalformedFrame')
  })
})

test('who may read or change a document is who may do that with the key of its name', () => {
  const box = new AuthBox()
  box.run(activateCommand({ programs: [], flags: [2, 3, 4] }))
  box.addUser('ann')
  box.addUser('bob')
  box.grant('ann', 'readwrite', 'notes/', 'notes0')
  box.grant('bob', 'read', 'notes/1')
  box.enable()
  const tries = (user: string, key: string): string[] => {
    const update = new Writer(user === 'ann' ? 2 : 3).type('x')
    const args = encodeMergeArgs({ key: utf8(key), created: 0, fresh: 0, only: 0, lease: 0, update })
    const read = box.ask(user, 'nitro documents', 'read', encodeDocumentRead(utf8(key), 0))
    const [start, end] = documentBounds(key)
    const watch = box.machine.gate.watch(box.user(user), start, end)?.code ?? 'ok'
    return [box.for(user, 'nitro documents', 'merge', args), read, watch]
  }
  const no = 'PermissionDenied'
  expect(tries('ann', 'notes/1')).toEqual(['ok', 'ok', 'ok'])
  expect(tries('ann', 'other')).toEqual([no, no, no])
  expect(tries('bob', 'notes/1')).toEqual([no, 'ok', 'ok'])
  expect(tries('bob', 'notes/12')).toEqual([no, no, no])
  const list = (user: string, prefix: string): string[] => [
    box.ask(user, 'nitro documents', 'list', encodeDocumentList(utf8(prefix), new Uint8Array(), 0)),
    box.machine.gate.watch(box.user(user), ...documentsBounds(prefix))?.code ?? 'ok',
  ]
  expect([list('ann', 'notes/'), list('ann', ''), list('bob', 'notes/1')]).toEqual([
    ['ok', 'ok'],
    [no, no],
    [no, no],
  ])
  expect(list('root', '')).toEqual(['ok', 'ok'])
})
