import { describe, expect, test } from 'vitest'
import { text, utf8 } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { guestModule } from '../support/wasm.ts'
import { put } from './harness.ts'
import type { Options } from './harness.ts'
import { ModulesHarness } from './modules-harness.ts'

/** A machine with the program `p`, which has these methods. Each may use the locals `$n` and `$l`. */
function harnessWith(methods: Record<string, string>, options?: Options): ModulesHarness {
  const harness = new ModulesHarness(options)
  const functions = Object.entries(methods).map(
    ([name, code]) => `(func (export "${name}") (local $n i32) (local $l i64) ${code})`,
  )
  harness.install('p', guestModule(functions.join('\n')))
  return harness
}

const outcome = (code: string, args: Value = null): Value => harnessWith({ run: code }).call('p', 'run', args)
const int = (code: string): string => `(call $return_int (i64.extend_i32_s ${code}))`
const argument = (name: string, at = 0, room = 100): string =>
  `(i32.const ${at}) (call $arg '${name}' (i32.const ${at}) (i32.const ${room}))`
const noLease = '(i64.const 0)'

describe('arguments and results', () => {
  const echo = `(call $return_text ${argument('a', 0, 4)})`
  const number = `(call $return_int (call $arg_int 'a'))`
  const length = int(`(call $arg_length 'a')`)
  test.each<[string, string, Value, Value]>([
    ['a text that just fits', echo, { a: 'öß' }, 'öß'],
    ['a text that is too long', echo, { a: 'abcde' }, '!BadArguments'],
    ['a number for a text', echo, { a: 1 }, '!BadArguments'],
    ['none', echo, null, '!BadArguments'],
    ['a list for the arguments', `(drop (call $arg_int 'length'))`, [1], '!BadArguments'],
    ['a field of every object', int(`(call $arg_length 'constructor')`), {}, -1],
    ['bytes that are no text', echo, { a: Uint8Array.of(0xff) }, '!NoText'],
    ['bytes', `(call $return_bytes ${argument('a')})`, { a: Uint8Array.of(0xff) }, Uint8Array.of(0xff)],
    ['the greatest safe number', number, { a: 2 ** 53 - 1 }, 2 ** 53 - 1],
    ['one more', number, { a: 2n ** 53n }, '!IntegerTooLarge'],
    ['more than 64 bits', number, { a: 2n ** 63n }, '!BadArguments'],
    ['a fraction', number, { a: 1.5 }, '!BadArguments'],
    ['true', number, { a: true }, 1],
    ['the length of a text', length, { a: 'ö' }, 2],
    ['the length of a number', length, { a: 7 }, 0],
    ['the length of null', length, { a: null }, -1],
    ['no result', '', null, null],
    ['fields', `(call $field 'x') ${number} (call $field 'y') (call $return_text 'z')`, { a: 1 }, { x: 1, y: 'z' }],
    ['a result after fields', `(call $field 'x') ${number} (call $return_text 'z')`, { a: 1 }, 'z'],
    ['the code of a host that has failed', `(call $fail 'HostFailed')`, null, '!HostFailed'],
    ['a pointer at the end', `(call $return_text (i32.const 0xffffff) (i32.const 1))`, null, '\0'],
    ['a pointer across the end', `(call $return_text (i32.const 0xffffff) (i32.const 2))`, null, '!OutOfBounds'],
    ['a negative pointer', `(call $return_text (i32.const -1) (i32.const 2))`, null, '!OutOfBounds'],
    ['a negative room', `(drop (call $arg 'a' (i32.const 0) (i32.const -1)))`, { a: 'x' }, '!OutOfBounds'],
    ['a result above the limit', `(call $return_bytes (i32.const 0) (i32.const 0x100000))`, null, '!RequestTooLarge'],
    ['more bytes than there is fuel', `(call $return_bytes (i32.const 0) (i32.const 0xffffff))`, null, '!OutOfFuel'],
  ])('%s', (_, code, args, expected) => expect(outcome(code, args)).toEqual(expected))

  test('what the host has written into memory is gone at the next call', () => {
    const harness = harnessWith({
      take: `(drop (call $arg 'a' (i32.const 500) (i32.const 2000)))`,
      look: int('(i32.or (i32.load8_u (i32.const 500)) (i32.load8_u (i32.const 2499)))'),
    })
    harness.call('p', 'take', { a: 'x'.repeat(2000) })
    expect(harness.call('p', 'look')).toBe(0)
  })
})

describe('keys', () => {
  const write = `(call $put ${argument('key')} 'v' ${noLease})`
  const scan = `
    (call $scan ${argument('start')} ${argument('end', 100)} (i32.wrap_i64 (call $arg_int 'limit')) (i32.wrap_i64 (call $arg_int 'flags')))
    (loop $more
      (local.set $l (call $next (i32.add (i32.const 1000) (local.get $n)) (i32.const 50) (i32.const 300) (i32.const 0)))
      (if (i64.ge_s (local.get $l) (i64.const 0)) (then
        (local.set $n (i32.add (local.get $n) (i32.wrap_i64 (i64.shr_u (local.get $l) (i64.const 32)))))
        (i32.store8 offset=1000 (local.get $n) (i32.const 0x2c))
        (local.set $n (i32.add (local.get $n) (i32.const 1)))
        (br $more))))
    (call $return_text (i32.const 1000) (local.get $n))`

  test('lie in the folder of the program, whatever they look like', () => {
    const harness = harnessWith({ write })
    for (const key of ['', '../q', '/', '\0n']) expect(harness.call('p', 'write', { key })).toBeNull()
    const { records } = harness.range({ start: Uint8Array.of(1), fromKey: true })
    expect(records.map(({ key }) => text(key))).toEqual(['p/', 'p/\0n', 'p/../q', 'p//'])
  })

  test.each([
    ['', '', 0, 0, 'a,ab,b,c,'],
    ['', '', 0, 1, 'c,b,ab,a,'],
    ['a', '', 0, 2, 'a,ab,'],
    ['a', '', 1, 3, 'ab,'],
    ['', '', 3, 2, 'a,ab,b,'],
    ['ab', 'c', 0, 0, 'ab,b,'],
    ['c', 'a', 0, 0, ''],
  ])('a scan from %j to %j with limit %i and flags %i stays in the folder', (start, end, limit, flags, expected) => {
    const harness = harnessWith({ scan: `(call $put 'c' 'v' ${noLease}) (drop (call $delete 'd')) ${scan}` })
    harness.apply(['p', 'p.', 'p/a', 'p/ab', 'p/b', 'p/d', 'p0', 'q/a'].map((key) => put(key, 'v')))
    expect(harness.call('p', 'scan', { start, end, limit, flags })).toBe(expected)
  })

  test('`get` tells the whole length and copies what fits; numbers are decimal text', () => {
    const harness = harnessWith({
      get: `(call $field 'length') ${int(`(call $get 'k' (i32.const 0) (i32.const 2))`)}
        (call $field 'copy') (call $return_text (i32.const 0) (i32.const 3))`,
      next: `(call $put_int 'k' (i64.add (call $get_int 'k') (i64.const 1)))`,
    })
    expect(harness.call('p', 'get')).toEqual({ length: -1, copy: '\0\0\0' })
    harness.run(put('p/k', '9223372036854775806'))
    harness.call('p', 'next')
    expect([harness.get('p/k'), harness.call('p', 'get')]).toEqual([
      '9223372036854775807',
      { length: 19, copy: '92\0' },
    ])
    const after = (value: string): Value => (harness.run(put('p/k', value)), harness.call('p', 'next'))
    expect(['9223372036854775808', '', '1\n', '0x1', '1'.repeat(30)].map(after)).toEqual([
      '!IntegerTooLarge',
      ...Array(4).fill('!NoNumber'),
    ])
    expect(['1/', ':', '-', '1-1'].map(after)).toEqual(Array(4).fill('!NoNumber'))
    for (const value of ['0', '007', '-1', '-20', '9'.repeat(15), '9007199254740992', '-9007199254740994']) {
      expect([after(value), harness.get('p/k')]).toEqual([null, String(BigInt(value) + 1n)])
    }
  })

  test('a call changes 128 of them in one revision, and with one more, or any failure, none', () => {
    const many = `(loop $more
      (i32.store (i32.const 0) (local.get $n))
      (call $put (i32.const 0) (i32.const 4) 'v' ${noLease})
      (br_if $more (i32.lt_u (local.tee $n (i32.add (local.get $n) (i32.const 1))) (i32.wrap_i64 (call $arg_int 'count')))))`
    const harness = harnessWith({ many, trap: `${many} unreachable`, spin: `${many} (loop $l (br $l))` })
    const { keyCount, revision } = harness.machine
    const failures = [
      harness.call('p', 'many', { count: 129 }),
      ...['trap', 'spin'].map((one) => harness.call('p', one, { count: 1 })),
    ]
    expect([...failures, harness.machine.revision]).toEqual(['!LimitExceeded', '!Trap', '!OutOfFuel', revision])
    harness.call('p', 'many', { count: 128 })
    expect([harness.machine.keyCount, harness.machine.revision]).toEqual([keyCount + 128, revision + 1])
  })

  test.each([
    `(call $put 'k' 'v' ${noLease})`,
    `(call $put_int 'k' (i64.const 1))`,
    `(drop (call $delete 'k'))`,
    `(call $emit 'k' 'v')`,
    '(drop (call $lease_grant (i64.const 1000)))',
    '(call $lease_keep (i64.const 1))',
    '(call $lease_revoke (i64.const 1))',
    '(drop (call $random))',
  ])('a query ends with ReadOnly at %s', (code) => {
    const harness = harnessWith({ run: code })
    const hash = harness.hash()
    expect([harness.ask('p', 'run'), harness.hash()]).toEqual(['!ReadOnly', hash])
  })
})

describe('leases', () => {
  const id = `(call $arg_int 'id')`
  const methods = {
    grant: `(call $put ${argument('key')} 'v' (local.tee $l (call $lease_grant (i64.const 2000)))) (call $return_int (local.get $l))`,
    attach: `(call $put 'more' 'v' ${id})`,
    keep: `(call $lease_keep ${id})`,
    revoke: `(call $lease_revoke ${id})`,
    left: `(call $return_int (call $lease_left ${id}))`,
  }

  test('of the program end, are kept and are revoked with their keys', () => {
    const harness = harnessWith(methods)
    const [kept, ending] = ['kept', 'ending'].map((key) => ({ id: harness.call('p', 'grant', { key }) }))
    harness.nowMs += 1500
    harness.call('p', 'keep', kept)
    harness.nowMs += 500
    expect([harness.call('p', 'left', kept), harness.call('p', 'left', ending), harness.get('p/ending')]).toEqual([
      1500,
      -1,
      undefined,
    ])
    harness.call('p', 'attach', kept)
    expect([harness.get('p/more'), harness.call('p', 'revoke', kept), harness.get('p/more')]).toEqual([
      'v',
      null,
      undefined,
    ])
    expect([kept, { id: -1 }, { id: 2n ** 60n }].map((args) => harness.call('p', 'keep', args))).toEqual(
      Array(3).fill('!LeaseNotFound'),
    )
  })

  test("with a key of another are not the program's to keep, end or fill", () => {
    const harness = harnessWith(methods)
    harness.install('pq', guestModule(`(func (export "grant") (local $l i64) ${methods.grant})`))
    const others = { id: harness.call('pq', 'grant', { key: 'k' }) }
    expect(['keep', 'revoke', 'attach'].map((one) => harness.call('p', one, others))).toEqual(
      Array(3).fill('!PermissionDenied'),
    )
    expect(harness.get('pq/k')).toBe('v')
  })

  test('are granted to modules only while half of all are free', () => {
    const harness = harnessWith(methods, { limits: { leases: 4 } })
    expect(
      ['a', 'b', 'c'].map((key) => harness.call('p', 'grant', { key })).map((one) => typeof one === 'number' || one),
    ).toEqual([true, true, '!LimitExceeded'])
  })
})

test('times, revision and random numbers come from the log, and what is printed changes nothing', () => {
  const run = [
    `(call $print 'hello')`,
    ...['time', 'wall_time', 'revision', 'random'].map((name) => {
      const value = name === 'random' ? '(i64.shr_u (call $random) (i64.const 16))' : `(call $${name})`
      return `(call $field '${name}') (call $return_int ${value})`
    }),
  ].join(' ')
  const printed: string[] = []
  const print = (line: string, program: string): never => {
    printed.push(`${program}: ${line}`)
    throw new Error('no place to print')
  }
  const [harness, other] = [harnessWith({ run }), harnessWith({ run }, { print })]
  const result = harness.call('p', 'run')
  expect(result).toEqual({ time: 1, wall_time: 1_000_001, revision: 2, random: expect.any(Number) })
  expect([other.call('p', 'run'), printed]).toEqual([result, ['p: hello']])
  expect(harness.call('p', 'run')).not.toEqual(result)
})

test.each<Value>([
  null,
  'lock',
  { kind: 1, namespace: '', name: 'x' },
  { kind: 256, namespace: '', name: utf8('x'), token: 1 },
])('`holds` takes %j for no grant', (grant) =>
  expect(outcome(int(`(call $holds 'grant')`), { grant })).toBe('!BadArguments'),
)

test('each step of a scan pays for the length of its bounds, which it has to compare', () => {
  const zero = '(i32.const 0)'
  const steps = (length: number): Value =>
    outcome(`
      (call $scan ${zero} (i32.const ${length}) ${zero} (i32.const ${length}) ${zero} ${zero})
      (loop
        (drop (call $next ${zero} ${zero} ${zero} ${zero}))
        (br_if 0 (i32.lt_u (local.tee $n (i32.add (local.get $n) (i32.const 1))) (i32.const 100))))`)
  expect([steps(100), steps(60_000)]).toEqual([null, '!OutOfFuel'])
})

test('who hears a module print may ask it, and the call is none the worse', () => {
  const methods = {
    run: `(i32.store (i32.const 0) (i32.const 7)) (call $print 'hello') ${int('(i32.load (i32.const 0))')}`,
    peek: int('(i32.load (i32.const 0))'),
  }
  const seen: Value[] = []
  const harness: ModulesHarness = harnessWith(methods, { print: () => void seen.push(harness.ask('p', 'peek')) })
  expect([harness.call('p', 'run'), seen]).toEqual([7, [0]])
})

test('arguments are long only by their texts and bytes: a megabyte of small values takes too long to decode', () => {
  const harness = harnessWith({ run: int(`(call $arg_length 'z')`) })
  const long = { a: 'x'.repeat(500_000), z: new Uint8Array(500_000) }
  const lists = [10_000, 500_000].map((length) => Array.from({ length }, () => null))
  expect(lists.map((list) => harness.call('p', 'run', { ...long, list }))).toEqual([500_000, '!RequestTooLarge'])
})
