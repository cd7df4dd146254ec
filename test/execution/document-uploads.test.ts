/** Bases and updates in parts, in the state machine. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { emptyBytes, text, utf8 } from '../../base/index.ts'
import { decodeUploadResult } from '../../execution/format/document-parts-codec.ts'
import { largeDocumentLimits } from '../../execution/format/document-sizes-codec.ts'
import { decodeResult, encodeDocumentKey, encodeDocumentRead } from '../../execution/index.ts'
import { digestOf } from './digest-of.ts'
import { DocumentHarness, Writer, eventsOf, fold, hold, merge } from './documents-harness.ts'
import { call, errorOf, payloadOf } from './harness.ts'
import { UploadHarness, append, begin, discard, finish, foldParts, part } from './uploads-harness.ts'

const { foldIdleMs, reserveBytes, uploadIdleMs } = largeDocumentLimits
const mebibyte = 1 << 20
const body = (harness, key = 'a') => harness.open(key).text('body').toString()

describe('an update in parts', () => {
  test('is invisible until it is finished, and then is one event', () => {
    const harness = new UploadHarness()
    const upload = harness.upload('a', 'merge', new Writer(2).type('a long update'))
    expect([harness.list().documents, eventsOf(harness), harness.parts('a', upload).length]).toEqual([[], [], 0])
    expect(harness.try(finish('a', upload))).toBe('ok')
    const { revision } = harness.machine
    expect(eventsOf(harness)).toEqual([`${revision} created a`, `${revision} mergedInParts a`])
    expect(body(harness)).toBe('a long update')
    expect(harness.parts('b', upload)).toHaveLength(0)
    expect(harness.try(finish('a', upload))).toBe('Overloaded upload')
    harness.run(discard('a', upload))
    expect(body(harness)).toBe('a long update')
  })

  test('is refused to a client that knows no parts, until it is folded into a small base', () => {
    const harness = new UploadHarness()
    harness.run(finish('a', harness.upload('a', 'merge', new Writer(2).type('long'))))
    const read = () => harness.machine.query('nitro documents', 'read', encodeDocumentRead(utf8('a'), 0))
    expect(errorOf(read())).toMatchObject({ code: 'UnsupportedFormat', details: { reason: 'parts' } })
    expect(harness.foldInParts('a')).toBe('ok')
    expect(errorOf(read()).code).toBe('UnsupportedFormat')
    const { created, revision: upTo } = harness.outline('a')
    harness.run(fold('a', { created, upTo, document: harness.open('a').encode() }))
    expect(decodeResult(read()).ok).toBe(true)
    expect(harness.machine.space.bytes).toBeLessThan(200)
  })

  test('takes only the next part, of the right length, for the right document', () => {
    const harness = new UploadHarness()
    const { upload } = decodeUploadResult(payloadOf(harness.run(begin('y', 'append', 7, utf8('abc')))))
    const outcomes = [
      part('y', upload, 2, utf8('g')),
      part('y', upload, 1, utf8('de')),
      part('other', upload, 1, utf8('def')),
      finish('y', upload),
      part('y', upload, 1, utf8('def')),
      part('y', upload, 1, utf8('???')),
      part('y', upload, 2, utf8('g')),
      part('y', upload, 3, emptyBytes),
      finish('y', upload),
      begin('y', 'append', 2000, utf8('a')),
      begin('y', 'fold', 1, utf8('a')),
    ].map((command) => harness.try(command))
    const no = 'InvalidArgument'
    expect(outcomes).toEqual([no, no, 'Overloaded upload', no, 'ok', 'ok', 'ok', no, 'ok', no, no])
    expect(harness.contents('y').map(text)).toEqual(['', 'abcdefg'])
  })

  test('is validated like any other, and a held document refuses its first part', () => {
    const [harness, ann] = [new UploadHarness(), new Writer(2)]
    const [first, second] = [ann.type('one'), ann.type('two')]
    expect(harness.try(finish('a', harness.upload('a', 'merge', second)))).toBe('PastMissing')
    expect(harness.try(finish('a', harness.upload('a', 'merge', utf8('\x01 no update'))))).toBe('NotCanonical')
    harness.merge('a', first)
    harness.run(hold('a'))
    expect(harness.try(begin('a', 'merge', second.length, second))).toBe('Overloaded folding')
  })

  test('that is sent again is acknowledged at its first part, though there is no room for it any more', () => {
    const harness = new UploadHarness()
    const update = new Writer(2).type('x'.repeat(200))
    harness.run(finish('a', harness.upload('a', 'merge', update, 50)))
    const { created, changed: revision } = harness.outline('a')
    harness.configure({ quotaBytes: harness.machine.space.bytes })
    const answer = harness.run(begin('a', 'merge', update.length, update.slice(0, 50)))
    expect(decodeUploadResult(payloadOf(answer))).toEqual({ upload: 0, revision, created })
  })

  test('needs flag 16, and so does a fold that names an upload', () => {
    const harness = new DocumentHarness()
    const { created } = harness.merge('a', new Writer(2).type('x'))
    expect(harness.try(begin('a', 'merge', 1, utf8('x')))).toBe('UnknownProgram')
    expect(harness.try(fold('a', { created, upTo: created, document: emptyBytes, upload: 1 }))).toBe('MalformedFrame')
  })
})

describe('an abandoned upload', () => {
  test('counts against the quota, and expires when it has been idle, also after a restart', () => {
    const harness = new UploadHarness()
    harness.configure({ quotaBytes: 3000 })
    const bytes = new Uint8Array(1800).fill(1)
    const { upload } = decodeUploadResult(payloadOf(harness.run(begin('y', 'append', 1800, bytes.slice(0, 900)))))
    harness.apply([part('y', upload, 1, bytes.slice(900))], 1000)
    expect(harness.try(begin('z', 'append', 1800, bytes.slice(0, 900)))).toBe('NoSpace')
    harness.flush()
    harness.restart()
    expect(harness.machine.nextDeadline).toBe(1000 + uploadIdleMs)
    harness.apply([], 999 + uploadIdleMs)
    expect(harness.machine.space.bytes).toBeGreaterThan(1800)
    harness.apply([], 1000 + uploadIdleMs)
    expect([harness.machine.space.bytes, harness.machine.nextDeadline, eventsOf(harness)]).toEqual([0, undefined, []])
    expect(harness.try(finish('y', upload))).toBe('Overloaded upload')
  })

  test('of a member is replaced by its next one, takes no quota, and is of no use to writers', () => {
    const harness = new UploadHarness()
    const { created } = harness.merge('a', new Writer(2).type('text'))
    const used = harness.machine.space.bytes
    harness.configure({ quotaBytes: used })
    const send = () => foldParts('a', created, created, harness.open('a').encode(), 9).map((one) => harness.try(one))
    expect(new Set(send())).toEqual(new Set(['ok']))
    const stored = harness.machine.documents.state.bytes
    const { upload } = harness.machine.documents.uploads.ofMaker(0)
    expect(harness.try(finish('a', upload))).toBe('Overloaded upload')
    send()
    expect([harness.machine.documents.state.bytes, harness.machine.space.bytes]).toEqual([stored, used])
    expect(harness.try(fold('a', { created, upTo: created, document: emptyBytes, upload }))).toBe('Overloaded upload')
    const huge = foldParts('a', created, created, new Uint8Array(2 * mebibyte), 4096)[0]
    expect(harness.try(huge)).toBe('LimitExceeded foldedBytes')
    harness.apply([], foldIdleMs)
    expect(harness.machine.documents.state.bytes).toBe(used)
  })

  test('one new base of Yjs at a time passes a full quota', () => {
    const harness = new UploadHarness()
    harness.run(append('y', new Uint8Array(2000).fill(1)))
    const { created, revision: upTo } = harness.outline('y')
    harness.configure({ quotaBytes: harness.machine.space.bytes })
    const upload = harness.upload('y', 'replace', utf8('a new base'), 5, created)
    expect(harness.try(begin('y', 'replace', 10, utf8('other'), created))).toBe('NoSpace')
    expect(harness.try(finish('y', upload, { created, upTo }))).toBe('ok')
    expect(harness.contents('y').map(text)).toEqual(['a new base'])
  })
})

describe('the setting documentBytes', () => {
  const limited = () => {
    const harness = new UploadHarness({ capacity: undefined })
    harness.configure({ documentBytes: mebibyte })
    return harness
  }

  test('refuses an update at its first part, and says whether discarding the history may help', () => {
    const [harness, ann] = [limited(), new Writer(2)]
    harness.run(finish('a', harness.upload('a', 'merge', ann.type('x'.repeat(700_000)), 1 << 18)))
    const update = new Writer(3).type('y'.repeat(400_000))
    const first = begin('a', 'merge', update.length, update.slice(0, 1000))
    expect(harness.try(first)).toBe('Overloaded tail')
    harness.foldInParts('a', 1 << 18)
    expect(errorOf(harness.run(first)).details).toEqual({ name: 'documentBytes', limit: mebibyte })
    harness.merge(
      'a',
      ann.change((doc) => doc.text('body').delete(0, 300_000)),
    )
    expect(errorOf(harness.run(first)).details).toMatchObject({ hasHistory: true })
    harness.foldInParts('a', 1 << 18)
    expect(harness.try(first)).toBe('ok')
  })

  test('leaves a Yjs document beyond it deletions and folds', () => {
    const harness = new UploadHarness({ capacity: undefined })
    const filled = (length: number, byte = 1) => new Uint8Array(length).fill(byte)
    for (let i = 0; i < 2; i++) harness.run(append('y', filled(mebibyte)))
    harness.configure({ documentBytes: mebibyte })
    expect(harness.try(append('y', filled(10, 0)))).toBe('Overloaded tail')
    const { created, revision: upTo } = harness.outline('y')
    expect(harness.try(begin('y', 'replace', 3 * mebibyte, filled(1 << 18), created))).toBe(
      'LimitExceeded documentBytes',
    )
    const upload = harness.upload('y', 'replace', filled(mebibyte + 2 * reserveBytes), 1 << 18, created)
    expect(harness.try(finish('y', upload, { created, upTo }))).toBe('ok')
    expect(harness.try(append('y', filled(10)))).toBe('LimitExceeded documentBytes')
    expect(harness.try(append('y', filled(10, 0)))).toBe('ok')
  })

  test('lets a measured update of Yjs take a document to twice as much, and no other update', () => {
    const disk = new Map()
    const harness = new UploadHarness({ capacity: undefined }, disk)
    harness.configure({ documentBytes: mebibyte })
    const value = new Uint8Array(1_000_000).fill(1)
    const first = (purpose: string) => begin('y', purpose, value.length, value.slice(0, 1 << 18))
    harness.run(append('y', value))
    expect([harness.try(append('y', value)), harness.try(first('append'))]).toEqual(Array(2).fill('Overloaded tail'))
    expect(harness.try(finish('y', harness.upload('y', 'appendMeasured', value, 1 << 18)))).toBe('ok')
    expect(harness.try(first('appendMeasured'))).toBe('Overloaded tail')

    harness.flush()
    const restarted = new UploadHarness({ capacity: undefined }, disk)
    expect(restarted.contents('y').map(({ length }) => length)).toEqual([0, value.length, value.length])
    const { created, revision: upTo } = restarted.outline('y')
    const base = restarted.upload('y', 'replace', new Uint8Array(2 * value.length), 1 << 18, created)
    restarted.run(finish('y', base, { created, upTo }))
    expect(restarted.try(first('appendMeasured'))).toBe('LimitExceeded documentBytes')
  })
})

test('a fold is refused if so much has arrived meanwhile that validating it again would stall the members', () => {
  const [harness, ann] = [new UploadHarness({ capacity: undefined }), new Writer(2)]
  const { created } = harness.merge('a', ann.type('x'))
  const document = harness.open('a').encode()
  for (let i = 0; i < 9; i++) harness.merge('a', ann.type('x'.repeat(250_000)))
  expect(harness.try(fold('a', { created, upTo: created, document }))).toBe('Conflict changed')
  expect(harness.try(foldParts('a', created, created, document, 9)[0])).toBe('Conflict changed')
})

test('members that flush and restart at other times have the same documents, uploads, hash and digest', async () => {
  const step = fc.record({
    kind: fc.constantFrom('type', 'paste', 'paste', 'abandon', 'fold', 'halfFold', 'delete', 'wait', 'hold'),
    key: fc.constantFrom('a', 'a\0', 'b'),
    restartEvery: fc.integer({ min: 1, max: 9 }),
  })
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 25 }), (steps) => {
      const [one, other] = [new UploadHarness({ capacity: 3 }), new UploadHarness({ capacity: 2, garbageBytes: 0 })]
      const writers = new Map<string, Writer>()
      let [logTime, restartEvery] = [0, 1]
      const applyEntry = one.applyEntry.bind(one)
      one.applyEntry = (entry) => {
        const results = applyEntry(entry)
        expect(other.applyEntry(entry)).toEqual(results)
        other.flush()
        if (other.machine.appliedIndex % restartEvery === 0) other.restart()
        return results
      }
      for (const { kind, key, ...faults } of steps) {
        restartEvery = faults.restartEvery
        const { created, revision } = one.outline(key)
        const writer = writers.get(key) ?? new Writer(2)
        writers.set(key, writer)
        if (kind === 'wait') one.apply([], (logTime += uploadIdleMs * 0.6))
        else if (kind === 'abandon') one.upload(key, 'merge', utf8('never finished'), 9, created)
        else if (kind === 'type') payloadOf(one.run(merge(key, writer.type('t'))))
        else if (kind === 'paste') payloadOf(one.run(finish(key, one.upload(key, 'merge', writer.type('pasted'), 12))))
        else if (created === 0) continue
        else if (kind === 'halfFold') one.run(foldParts(key, created, revision, utf8('half a base'), 4)[0])
        else if (kind === 'delete') {
          one.run(call('nitro documents', 'delete', encodeDocumentKey(utf8(key))))
          writers.delete(key)
        } else {
          if (kind === 'hold') one.run(hold(key))
          expect(one.foldInParts(key, 30)).toBe('ok')
        }
        expect(other.hash()).toBe(one.hash())
        expect(other.machine.space.usage).toEqual(one.machine.space.usage)
        expect(other.machine.nextDeadline).toBe(one.machine.nextDeadline)
        expect(other.list()).toEqual(one.list())
        expect(body(other, key)).toBe(writers.get(key)?.doc.text('body').toString() ?? '')
      }
      one.flush()
      expect(digestOf(other.disk)).toBe(digestOf(one.disk))
      for (const key of writers.keys()) one.delete(key)
      one.apply([], logTime + foldIdleMs)
      one.apply([])
      expect(other.machine.documents.state?.bytes ?? 0).toBe(0)
    }),
    { numRuns: 8 },
  )
})
