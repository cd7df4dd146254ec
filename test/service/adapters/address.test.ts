import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { utf8 } from '../../../base/index.ts'
import { hostAndPort, parseAdapterAddress } from '../../../src/platform/service/adapters/address.ts'
import { numberOf, secretOf, tlsOf } from '../../../src/platform/service/adapters/parameters.ts'

const parse = (text: string) => parseAdapterAddress(text, 'THE_VARIABLE')

describe('an address', () => {
  test('has credentials, several hosts, a path and parameters, and shows none of its secrets', () => {
    expect(parse('NATS://ada:p@ss:%2F@a:4222,[::1]:1, b/shop%20one?token=a+b=%26&tls=true')).toEqual({
      scheme: 'nats',
      user: 'ada',
      password: 'p@ss:/',
      hosts: [{ host: 'a', port: 4222 }, { host: '::1', port: 1 }, { host: 'b' }],
      path: 'shop one',
      parameters: new Map([
        ['token', 'a+b=&'],
        ['tls', 'true'],
      ]),
      shown: 'nats://a:4222,[::1]:1, b/shop%20one',
      setting: 'THE_VARIABLE',
    })
  })

  test('needs only a scheme', () => {
    expect(parse('kubernetes://')).toMatchObject({ hosts: [], user: undefined, password: undefined, path: '' })
  })

  test.each([
    ['127.0.0.1:8500', 'must begin with a scheme'],
    ['nats://a:4222,nats://b:4222', 'write the scheme and the credentials once'],
    ['nats://a,', 'each host must be like'],
    ['nats://::1', 'each host must be like'],
    ['nats://a:65536', 'from 1 to 65535'],
    ['nats://a:0', 'from 1 to 65535'],
    ['nats://a?tls', 'like ?name=value'],
    ['nats://a?tls=true&tls=false', 'the parameter tls twice'],
    ['nats://a?token=50%', '%25'],
    ['nats://a?token=x\ny', 'control character'],
    ['nats://ada:12/34@a', '%2F'],
    ['nats://ada:12?k=34@a', '%3F'],
    ['nats://ada:x#y@a', '%23'],
  ])('%j is refused, with the place and the remedy', (text, remedy) => {
    expect(() => parse(text)).toThrow('the address in THE_VARIABLE is wrong')
    expect(() => parse(text)).toThrow(remedy)
  })

  test('gives back the parts from which it was written', async () => {
    const text = fc.string({ unit: 'grapheme', minLength: 1 })
    const host = fc.record({
      host: fc.oneof(fc.domain(), fc.ipV4(), fc.ipV6()),
      port: fc.integer({ min: 1, max: 65_535 }),
    })
    await fc.assert(
      fc.property(text, text, fc.array(host), text, text, (user, password, hosts, path, token) => {
        const [u, p, d, t] = [user, password, path, token].map(encodeURIComponent)
        const address = parse(`x://${u}:${p}@${hosts.map((one) => hostAndPort(one, 0)).join()}/${d}?token=${t}`)
        expect(address).toMatchObject({ user, password, hosts, path, parameters: new Map([['token', token]]) })
      }),
    )
  })

  test('shows no piece of a password that was not escaped, neither in an error nor as a host', async () => {
    const piece = fc.constantFrom('QQ', '77', '/', '?', '#', '@', ':', ',', '%', '&', '=', ' ')
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 6 }), (pieces) => {
        let shown: string
        try {
          shown = parse(`x://ada:${pieces.join('')}@db/shop`).shown
        } catch (error) {
          shown = error.message
        }
        expect(shown).not.toMatch(/QQ|77/)
      }),
      { numRuns: 1_000 },
    )
  })
})

describe('parameters', () => {
  const contents = new Map([
    ['ca.pem', 'an \r\n\r\n  authority'],
    ['empty.pem', ''],
    ['token', 'sesame \n'],
  ])
  const files = { readFile: async (path: string) => (contents.has(path) ? utf8(contents.get(path)) : undefined) }

  test('TLS is off by default, and on with any of its parameters', async () => {
    expect(await tlsOf(parse('x://a'), files)).toBeUndefined()
    expect(await tlsOf(parse('x://a?tls=true'), files)).toStrictEqual({})
    expect(await tlsOf(parse('x://a?ca=ca.pem&server-name=b'), files)).toEqual({
      ca: 'an\nauthority\n',
      servername: 'b',
    })
  })

  test.each([
    ['tls=yes', 'tls must be true or false'],
    ['tls=false&ca=ca.pem', 'both tls=false and ca'],
    ['cert=ca.pem', 'cert and key go together'],
    ['ca=empty.pem', 'the file that ca names is empty'],
    ['ca=other.pem', 'the file that ca names does not exist'],
    ['cert=ca.pem&key=-----BEGIN PRIVATE KEY', 'the path of a file, not its content'],
  ])('%s is refused', async (query, why) => {
    await expect(tlsOf(parse(`x://a?${query}`), files)).rejects.toThrow(why)
  })

  test('a secret stands in the address or in a file, but not in both', async () => {
    expect(await secretOf(parse('x://ada:pw@a'), 'password', files)).toBe('pw')
    expect(await secretOf(parse('x://a?token-file=token'), 'token', files)).toBe('sesame')
    await expect(secretOf(parse('x://a?token=t&token-file=token'), 'token', files)).rejects.toThrow('leave out one')
  })

  test('a password file may be UTF-16 with empty lines, and the error for an ambiguous one names the parameter', async () => {
    const password = (bytes: Uint8Array): Promise<unknown> =>
      secretOf(parse('x://a?password-file=pw'), 'password', { readFile: async () => bytes })
    expect(await password(Buffer.from('\ufeff#sésame\r\n\r\n', 'utf16le').swap16())).toBe('#sésame')
    await expect(password(Buffer.from('ada\nsesame\n'))).rejects.toThrow(
      'the file that password-file names must hold one',
    )
    await expect(password(Buffer.from('sésame', 'latin1'))).rejects.toThrow('pw: line 1 is not valid text')
  })

  test('a number is whole and within its range', () => {
    expect(numberOf(parse('x://a?n=5'), 'n', 1, 5)).toBe(5)
    for (const value of ['6', '0', '1.5', '', '1e0'])
      expect(() => numberOf(parse(`x://a?n=${value}`), 'n', 1, 5)).toThrow('from 1 to 5')
  })
})
