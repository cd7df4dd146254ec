import { describe, expect, test } from 'vitest'
import { protobuf } from '../../../src/platform/service/codecs/protobuf.ts'
import type { MessagePlace } from '../../../src/platform/service/codecs/codec.ts'

const source = `
syntax = "proto3";
package shop.v1;
import "google/protobuf/timestamp.proto";
import "google/protobuf/struct.proto";
enum Size { SIZE_UNKNOWN = 0; SIZE_LARGE = 1; }
message Item { string sku = 1; int64 price_in_cents = 2; }
message Order {
  string id = 1; repeated Item items = 2; map<string, int32> stock = 3; Size size = 4; bytes seal = 5;
  google.protobuf.Timestamp at = 6; optional string note = 7; bool is_paid = 8; google.protobuf.Struct extra = 9;
  oneof pays { string card = 10; int32 cash = 11; } uint64 total = 12;
}
message Empty {}
service OrderDesk { rpc PlaceOrder (Order) returns (Order); rpc Count (Empty) returns (stream Item); }
`
const codec = protobuf(source)
const place: MessagePlace = { service: 'order-desk', endpoint: 'placeorder', side: 'input' }
const there = (value: unknown): unknown => codec.decode(codec.encode(value, place), place)

test('values come back in the JSON form of Protocol Buffers', () => {
  const order = {
    id: '7',
    items: [{ sku: 'a', priceInCents: '9007199254740993' }],
    stock: { a: 3 },
    size: 'SIZE_LARGE',
    seal: 'AQID',
    at: '2026-01-02T03:04:05Z',
    note: '',
    isPaid: true,
    extra: { a: [1, null] },
    card: 'x',
    total: '5',
  }
  expect(there(order)).toEqual(order)
})

test('handlers may give bytes, large numbers, dates, numbers for enums, and fields that the file does not have', () => {
  const given = {
    id: '7',
    seal: Uint8Array.of(1, 2, 3),
    total: 2n ** 63n,
    size: 1,
    at: new Date(0),
    note: undefined,
    more: 1,
  }
  expect(there(given)).toMatchObject({
    seal: 'AQID',
    total: '9223372036854775808',
    size: 'SIZE_LARGE',
    at: '1970-01-01T00:00:00Z',
  })
})

test('a Map fills a map field and a Set a repeated one, and a field that the file lacks may hold anything', () => {
  expect(there({ stock: new Map([['tea', 2]]), items: new Set([{ price_in_cents: 5n }]), more: /a/ })).toMatchObject({
    stock: { tea: 2 },
    items: [{ priceInCents: '5' }],
  })
})

describe('an enum', () => {
  const states = protobuf(`syntax = "proto2"; package shop; import "google/protobuf/any.proto";
    enum State { OPEN = 0; PAID = 1; }
    message Order {
      optional State state = 1; repeated State past = 2; map<string, State> parts = 3; optional google.protobuf.Any any = 4;
      extensions 10 to 20;
    }
    extend Order { optional State next_state = 10; }
    service OrderDesk { rpc PlaceOrder (Order) returns (Order); }`)

  test.each<[string, (state: string) => object]>([
    ['state', (state) => ({ state })],
    ['past[1]', (state) => ({ past: ['OPEN', state] })],
    ['parts.tea', (state) => ({ parts: { tea: state } })],
    ['any.state', (state) => ({ any: { '@type': 'type.googleapis.com/shop.Order', state } })],
    ['["[shop.next_state]"]', (state) => ({ '[shop.next_state]': state })],
  ])('at %s takes its own names, and refuses others', (path, order) => {
    expect(states.decode(states.encode(order('PAID'), place), place)).toMatchObject(order('PAID'))
    const refusal = `(OPEN, PAID) can't be sent as Protocol Buffers; use a name from the .proto file (at ${path})`
    expect(() => states.encode(order('paid'), place)).toThrow(refusal)
    const request = Buffer.from(JSON.stringify(order('paid')))
    expect(() => states.protoJson.decode(request, place)).toThrow(refusal)
  })
})

test('an Any without its type is refused', () => {
  const boxes = protobuf(`syntax = "proto3"; import "google/protobuf/any.proto";
    message Order { int32 id = 1; google.protobuf.Any box = 2; } service OrderDesk { rpc PlaceOrder (Order) returns (Order); }`)
  expect(() => boxes.encode({ id: 1, box: { a: 1 } }, place)).toThrow('@type')
})

test('what was not sent has its default value, unless it can be absent', () => {
  expect(codec.decode(new Uint8Array(0), place)).toEqual({
    id: '',
    items: [],
    stock: {},
    size: 'SIZE_UNKNOWN',
    seal: '',
    isPaid: false,
    total: '0',
  })
  expect(there({ items: [{}] })).toMatchObject({ items: [{ sku: '', priceInCents: '0' }] })
})

test('a call is found by its service, or as a group of another one', () => {
  const inGroup: MessagePlace = { service: 'shop', endpoint: 'orderdesk.count', side: 'output' }
  expect(codec.decode(codec.encode({ sku: 'a' }, inGroup), inGroup)).toEqual({ sku: 'a', priceInCents: '0' })
  expect(() => codec.encode({}, { ...place, endpoint: 'cancel' })).toThrow(
    'the .proto file has no rpc for order-desk.cancel',
  )
})

test('wrong values and wrong bytes are refused with the reason', () => {
  expect(() => codec.encode({ id: 5 }, place)).toThrow(/^this is no Order: .*id/)
  expect(() => codec.decode(Uint8Array.of(0x0a, 9, 1), place)).toThrow(/^the message is no Order: /)
})

describe('a file that can not be used is refused when the codec is made', () => {
  test.each([
    ['a mistake', 'syntax = "proto3"; message { }', /can't be used: .*line 1/],
    [
      'an unknown type',
      'syntax = "proto3"; message A { Missing b = 1; } service S { rpc A (A) returns (A); }',
      /Missing/,
    ],
    [
      'a type from an import that is missing',
      'syntax = "proto3"; import "other.proto"; message A { Other b = 1; }',
      /Other.*there is no other\.proto in /,
    ],
    ['UTF-16 that was read as UTF-8', 's\0y\0n\0t\0a\0x\0', /can't be used: .*utf16le/],
    ['no service', 'syntax = "proto3"; message A {}', /has no service with an rpc/],
  ])('%s', (_what, text, message) => {
    expect(() => protobuf(text)).toThrow(
      expect.objectContaining({ code: 'InvalidArgument', message: expect.stringMatching(message) }),
    )
  })
})
