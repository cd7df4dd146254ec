/** Loading `.proto` files with their imports, and describing them. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { fromBinary, toJson } from '@bufbuild/protobuf'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { protobuf } from '../../../src/platform/service/index.ts'
import { registry, registryOfCodec } from './clients.ts'

const place = { service: 'shop', endpoint: 'get', side: 'input' }
const proto3 = 'syntax = "proto3";\n'
const money = `${proto3}// Preis in €\nmessage Money { int64 cents = 1; }\n`
const shop = 'service Shop { rpc Get (Order) returns (Order); }'
const main = (name, type = 'Money') => `${proto3}import "${name}"; message Order { ${type} price = 1; } ${shop}`

function folderWith(files) {
  const folder = mkdtempSync(join(tmpdir(), 'protos-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), content)
  }
  return folder
}

/** Encodes with the codec, and decodes with another library from the codec's descriptors. */
function byDescriptors(codec, value) {
  const type = registryOfCodec(codec).getMessage('Order')
  return toJson(type, fromBinary(type, codec.encode(value, place)))
}

test.each([
  ['a byte order mark and CRLF', { 'a.proto': `\ufeff${money.replaceAll('\n', '\r\n')}` }],
  ['carriage returns as line ends', { 'a.proto': money.replaceAll('\n', '\r') }],
  ['UTF-16', { 'a.proto': Buffer.from(`\ufeff${money}`, 'utf16le') }],
  ['an empty import', { 'a.proto': `${money}import "b.proto";`, 'b.proto': '' }],
  [
    'a service of the same name',
    { 'a.proto': `${money}import "b.proto";`, 'b.proto': `package old; message Order {} ${shop}` },
  ],
  [
    'two names for one file',
    { 'a.proto': 'import "x/b.proto"; import "x/c.proto";', 'x/b.proto': 'import "c.proto";', 'x/c.proto': money },
  ],
  [
    'missing options',
    {
      'a.proto': `${proto3}import "validate/validate.proto"; message Money { int64 cents = 1 [(validate.rules).int64.gt = 0]; }`,
    },
  ],
])('an import with %s loads', (_what, files) => {
  const codec = protobuf(`\ufeff${main('a.proto')}`, {
    importPaths: [folderWith({}), pathToFileURL(folderWith(files))],
  })
  expect(byDescriptors(codec, { price: { cents: 5 } })).toEqual({ price: { cents: '5' } })
})

test.each([
  ['descriptor', 'FileDescriptorProto'],
  ['api', 'Api'],
  ['type', 'Type'],
])('google/protobuf/%s.proto is built in', (file, type) => {
  const codec = protobuf(main(`google/protobuf/${file}.proto`, `google.protobuf.${type}`))
  expect(byDescriptors(codec, { price: { name: 'a' } })).toEqual({ price: { name: 'a' } })
})

test.each([
  ['is missing', {}, /Money.*there is no a\.proto in .*importPaths/],
  [
    'lacks a type whose name occurs elsewhere',
    { 'a.proto': 'import "b.proto"; message Bank { message Money {} }' },
    /Money.*there is no b\.proto/,
  ],
  ['has a mistake', { 'a.proto': '\nmessage {' }, /a\.proto: .*line 2/],
  ['is a folder', { 'a.proto/b': '' }, /a\.proto: EISDIR/],
  ['is part of a cycle', { 'a.proto': 'import "b.proto";', 'b.proto': 'import "a.proto";' }, /a\.proto imports itself/],
])('an import that %s is named', (_what, files, message) => {
  expect(() => protobuf(main('a.proto'), { importPaths: [folderWith(files)] })).toThrow(message)
})

test('wrong arguments are explained', () => {
  expect(() => protobuf('protos/shop.proto')).toThrow('its text instead of its name')
  expect(() => protobuf(main('a.proto'), { importPath: ['.'] })).toThrow('importPaths')
  expect(() => protobuf(main('a.proto'), { importPaths: [7] })).toThrow('a list of folders')
})

test("descriptors follow the rules that Go's clients check", () => {
  const { proto, file } = registry.getMessage('shop.v1.Item')
  expect(proto.nestedType.map(({ name }) => name)).toEqual(['UnitPricesEntry'])
  expect(proto.oneofDecl.map(({ name }) => name)).toEqual(['kept_in', '_note'])
  expect(file.proto.dependency).toEqual(
    ['google/protobuf/timestamp', 'google/protobuf/struct', 'google/protobuf/any', 'common/money'].map(
      (one) => `${one}.proto`,
    ),
  )
})

test('descriptors of random messages describe what the codec sends', async () => {
  const samples = { sint32: -3, fixed64: '7', bool: true, bytes: 'AQ==', string: 'a', Kind: 'B', Order: {} }
  const field = fc.tuple(fc.constantFrom(...Object.keys(samples)), fc.constantFrom('one', 'list', 'map', 'oneof'))
  const syntaxes = fc.constantFrom(
    'syntax = "proto2";',
    proto3,
    'edition = "2023";',
    'edition = "2023"; option features.field_presence = IMPLICIT;',
  )
  await fc.assert(
    fc.property(syntaxes, fc.array(field), (syntax, fields) => {
      const lines = fields.map(([type, form], at) => {
        const rest = `field_no${at} = ${at + 1};`
        const one = `${syntax.startsWith('syntax') ? 'optional' : ''} ${type} ${rest}`
        return {
          one,
          list: `repeated ${type} ${rest}`,
          map: `map<int32, ${type}> ${rest}`,
          oneof: `oneof o${at} { ${type} ${rest} }`,
        }[form]
      })
      const value = Object.fromEntries(
        fields.map(([type, form], at) => [
          `fieldNo${at}`,
          { list: [samples[type]], map: { 1: samples[type] } }[form] ?? samples[type],
        ]),
      )
      const codec = protobuf(`${syntax} enum Kind { A = 0; B = 1; } message Order { ${lines.join(' ')} } ${shop}`)
      expect(byDescriptors(codec, value)).toEqual(value)
    }),
  )
})

test('a handler may give numbers that JSON lacks', () => {
  const codec = protobuf(`${proto3}message Order { repeated double ratios = 1; } ${shop}`)
  expect(byDescriptors(codec, { ratios: [Number.NaN, Infinity] })).toEqual({ ratios: ['NaN', 'Infinity'] })
})
