import { describe, expect, test } from 'vitest'
import { judgePage, preflightHeaders } from '../../net/index.ts'
import type { PageRules } from '../../net/index.ts'

const rules: PageRules = { allowOrigin: new Set(['https://app.example']), hosts: new Set(['api.internal']) }
const firefox = 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0'
const powershell = 'Mozilla/5.0 (Windows NT; Windows NT 10.0; en-US) WindowsPowerShell/5.1.19041.1'

function judge(headers: Readonly<Record<string, string>>, isEncrypted = false): string {
  const verdict = judgePage(rules, { header: (name) => headers[name], isEncrypted })
  return verdict.passes ? `passes${verdict.page === undefined ? '' : ` for ${verdict.page}`}` : verdict.rule
}

const browser = { 'user-agent': firefox, 'accept-language': 'en-US,en;q=0.5' }

describe('requests that come from no page, or from one of the server itself, pass', () => {
  test.each([
    ['curl', { host: 'localhost:8080', 'user-agent': 'curl/8.14.1', accept: '*/*' }],
    ['curl by an IPv4 address', { host: '127.0.0.1:8080', 'user-agent': 'curl/8.14.1' }],
    ['curl by an IPv6 address', { host: '[::1]:8080', 'user-agent': 'curl/8.14.1' }],
    ['a check of health that names no host', {}],
    ['another machine by its address', { host: '192.168.1.5:8080' }],
    ['a caller that uses a name of the server', { host: 'API.internal:8080' }],
    ['the same with a final dot', { host: 'api.internal.:8080' }],
    ['PowerShell, which calls itself Mozilla', { host: 'localhost:8080', 'user-agent': powershell }],
    [
      'fetch of Node',
      { host: 'localhost:8080', 'user-agent': 'node', 'accept-language': '*', 'sec-fetch-mode': 'cors' },
    ],
    ['the address bar', { ...browser, host: 'localhost:8080', 'sec-fetch-site': 'none', 'sec-fetch-mode': 'navigate' }],
    [
      "the server's own page",
      { ...browser, host: 'localhost:8080', origin: 'http://localhost:8080', 'sec-fetch-site': 'same-origin' },
    ],
    [
      'its own page at the usual port',
      { ...browser, host: 'localhost:80', origin: 'http://localhost', 'sec-fetch-site': 'same-origin' },
    ],
    [
      'a WebSocket of its own page in Chromium',
      { ...browser, host: 'localhost:8080', origin: 'http://localhost:8080' },
    ],
    // Browsers send Sec-Fetch-Site only where nobody in between could read the request.
    ['a browser by an address of the network', { ...browser, host: '192.168.1.5:8080' }],
  ])('%s', (_who, headers) => {
    expect(judge(headers)).toBe('passes')
  })
})

test('a listed page passes from any site, and is named so that it can read the answer', () => {
  const headers = { ...browser, host: 'localhost:8080', origin: 'https://app.example', 'sec-fetch-site': 'cross-site' }
  expect(judge(headers)).toBe('passes for https://app.example')
})

test('the host of a listed page is a name of the server, because such a page may call it anyway', () => {
  expect(judge({ host: 'app.example' }, true)).toBe('passes')
})

describe('requests of foreign pages are refused by the rule that tells them', () => {
  const local = { ...browser, host: 'localhost:8080' }
  test.each([
    [
      'Host',
      'a name that a stranger points at this machine',
      { ...browser, host: 'evil.example:8080', 'sec-fetch-site': 'same-origin' },
    ],
    ['Host', 'the same from a browser that does not tell the site', { ...browser, host: 'evil.example:8080' }],
    ['Host', 'a name that begins like an address', { host: '127.0.0.1.evil.example' }],
    ['Origin', 'a page without a host', { origin: 'http://' }],
    ['Host', 'a malformed host', { host: 'localhost:8080@evil.example' }],
    [
      'Origin',
      'fetch, forms and beacons',
      { ...local, origin: 'https://evil.example', 'sec-fetch-site': 'cross-site' },
    ],
    ['Origin', 'a WebSocket', { ...local, origin: 'https://evil.example', upgrade: 'websocket' }],
    [
      'Origin',
      'a page of another port of this machine',
      { ...local, origin: 'http://localhost:3000', 'sec-fetch-site': 'same-site' },
    ],
    ['Origin', 'a page of this port with encryption', { ...local, origin: 'https://localhost:8080' }],
    ['Origin', 'a sandboxed frame, or a file', { ...local, origin: 'null', 'sec-fetch-site': 'cross-site' }],
    [
      'Origin',
      'a page whose name only begins like a listed one',
      { ...local, origin: 'https://app.example.evil.example' },
    ],
    ['Sec-Fetch-Site', 'an image or a link, which has no origin', { ...local, 'sec-fetch-site': 'cross-site' }],
    ['Sec-Fetch-Site', 'an image on another port of this machine', { ...local, 'sec-fetch-site': 'same-site' }],
    ['Accept-Language', 'an image in a browser of 2022', local],
    [
      'Accept-Language',
      'an image by an address that systems take for this machine',
      { ...browser, host: '0.0.0.0:8080' },
    ],
    ['Accept-Language', 'an image by IPv4 within IPv6', { ...browser, host: '[::ffff:7f00:1]:8080' }],
  ])('%s: %s', (rule, _who, headers) => {
    expect(judge(headers)).toBe(rule)
  })
})

test('a refusal names the rule, the page and the option that allows it', () => {
  const headers: Readonly<Record<string, string>> = { host: 'localhost:8080', origin: 'https://shop.example' }
  const verdict = judgePage(
    { ...rules, option: '--allow-origin' },
    { header: (name) => headers[name], isEncrypted: false },
  )
  expect(verdict).toMatchObject({
    message:
      'refused by the rule Origin for web pages: it comes from a page of "https://shop.example"; ' +
      'to allow that page, list it in --allow-origin',
  })
})

test('a listed page may send headers of any name', () => {
  expect(preflightHeaders((name) => ({ 'access-control-request-headers': 'x-one,x-two' })[name])).toMatchObject({
    'access-control-allow-headers': 'x-one,x-two',
    'access-control-allow-methods': 'GET, HEAD, POST',
  })
})
