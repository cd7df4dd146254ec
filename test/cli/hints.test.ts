/** Every CLI error suggests a helpful command, and the suggested commands and flags exist. */
import { expect, test } from 'vitest'
import { NitroError, errorCodes, quoted, type ErrorCode } from '../../base/index.ts'
import { defaultHints, listCommands } from '../../src/cli/hints.ts'
import { errorText } from '../../src/cli/index.ts'
import { linesOf, typescript } from '../sources.ts'
import { runInHarness } from './harness.ts'
import { actions, commands, mistakesIn, root } from './command-tree.ts'

const codes = Object.keys(errorCodes) as ErrorCode[]
/** Extracts the command lines from a text. An interpolated part becomes a placeholder in capitals. */
const linesIn = (text: string): string[] =>
  [
    ...text
      .replaceAll(/\$\{[^}]*\}/g, (part) => (part.endsWith('invocation}') ? 'nitrostate' : ' ANY'))
      .matchAll(/(?<="|^ {2}|` {2})nitrostate ([^"`#|&>]+)/g),
  ].map(([, line = '']) => line.trim())

test('an error of any code is two lines, and the second names a command', () => {
  for (const code of codes) {
    const form = new RegExp(`^error: ${code}: no\\b.*\nhint: .*"(?:npx nitrostate |df|dmesg|ls).*\n$`)
    const text = errorText(new NitroError(code, 'no'), 'npx nitrostate', { words: ['get'] })
    expect(text).toMatch(form)
    expect(text).not.toMatch(/"nitrostate|COMMAND/)
  }
})

test('the advice for codes names only commands and flags that exist', () => {
  const flags = new Set([root, ...commands.values()].flatMap(({ options }) => options.map(({ long }) => long)))
  const texts = Object.values(defaultHints)
  expect([...texts.flatMap(linesIn), ...Object.entries(listCommands).flat()].flatMap(mistakesIn)).toEqual([])
  const named = texts.flatMap((text) => text.match(/--[a-z-]+/g) ?? [])
  expect(named.filter((flag) => flag !== '--help' && !flags.has(flag))).toEqual([])
})

test('so do all messages and examples in the source', () => {
  const product = typescript().filter(({ path }) => path.startsWith('src/'))
  const named = product.flatMap((source) => linesOf(source).flatMap(linesIn))
  expect(named.length).toBeGreaterThan(250)
  // Examples call the service helloworld, and some have shared options before their command.
  expect(named.filter((line) => !/^(?:helloworld|-o |--namespace )/.test(line)).flatMap(mistakesIn)).toEqual([])
})

test('a command or flag that does not exist is found', () => {
  expect(['member ls', 'get a --prefix', 'member list -o json'].map((line) => mistakesIn(line).length)).toEqual([
    1, 1, 0,
  ])
})

test('every command answers a wrong flag with its own help', async () => {
  for (const path of actions.keys()) {
    if (path === 'help') continue
    const { code, err } = await runInHarness([...path.split(' '), '--nonsense'])
    expect([code, err.split('\n').at(-2)]).toEqual([2, `hint: see "nitrostate ${path} --help"`])
  }
})

test.each([
  ['get a --timeout soon', 'see "nitrostate get --help"'],
  ['-o json --timeout=1s member add n4 nowhere', 'see "nitrostate member add --help"'],
  ['doc watch a --prefix b', 'see "nitrostate doc watch --help"'],
  ['-o json get nobody', 'see "nitrostate range --keys-only"'],
])('"%s" is answered with: %s', async (line, hint) => {
  expect((await runInHarness(line.split(' '))).err.split('\n').slice(1)).toEqual([`hint: ${hint}`, ''])
})

test('help is given behind shared options, too', async () => {
  for (const words of [['help'], ['help', 'get'], ['help', '--all']]) {
    expect((await runInHarness(['-o', 'json', ...words])).out).toBe((await runInHarness(words)).out)
  }
})

test('advice at the end of a message becomes the hint', () => {
  const said = (message: string): string => errorText(new NitroError('NotFound', message), 'npx nitrostate')
  expect(said('no service: shop; "nitrostate services" lists them')).toBe(
    'error: NotFound: no service: shop\nhint: "npx nitrostate services" lists them\n',
  )
  expect(said('there is no key "nitrostate status"')).toContain(
    'error: NotFound: there is no key "nitrostate status"\n',
  )
})

test.each(['a; "nitrostate del x"', 'a: nitrostate del x', 'a\\"; `nitrostate del x`'])(
  'the name %s is shown as it is, and never becomes the hint',
  (name) => {
    const message = `ada has no role that may read the stream ${quoted(name)}`
    const [first, hint] = errorText(new NitroError('PermissionDenied', message), 'npx nitrostate').split('\n')
    expect(first).toBe(`error: PermissionDenied: ${message}`)
    expect(hint).toMatch(/^hint: log in with --user root/)
  },
)

test.each([
  ['UnsupportedFormat', 'a document of Yjs', { kind: 2 }, 'gateway yjs'],
  ['Unavailable', 'a draw needs luck', { reason: 'draws' }, 'status --cluster'],
] as const)('the hint for %s follows from the details, not from the words "%s"', (code, message, details, hint) => {
  const said = (error: NitroError): string => errorText(error, 'nitrostate', { words: ['draw'] })
  expect(said(new NitroError(code, 'in other words', { details }))).toContain(hint)
  expect(said(new NitroError(code, message))).not.toContain(hint)
})

test('an endpoint that wants TLS gets the hint to log in, even if the others are closed', () => {
  const endpoints = ['a:1: EncryptionRequired, a:1 takes no plain text', 'b:1: Unavailable, connect ECONNREFUSED']
  const error = new NitroError('Unavailable', 'no endpoint can be reached', { details: { endpoints } })
  expect(errorText(error)).toContain('hint: get an identity')
})

test('login does not recommend --timeout, which it lacks', () => {
  const textOf = (command) => errorText(new NitroError('Timeout', 'no answer'), 'nitrostate', { words: [command] })
  expect([textOf('login'), textOf('put')].map((text) => text.includes('--timeout'))).toEqual([false, true])
})
