/** The ways in which the CLI reads a password. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import type { Auth } from '../../src/api/index.ts'
import { root } from '../sources.ts'
import { FakeStore } from './fake-store.ts'
import { type HarnessOptions, type Outcome, runInHarness } from './harness.ts'

/** Runs `user add ada` or `user passwd ada`, and returns the password that the CLI sends. */
async function given(
  word: 'add' | 'passwd',
  options: HarnessOptions,
): Promise<Outcome & { password?: string | undefined }> {
  let password: string | undefined
  const auth = {
    userAdd: async (_name: string, options: { readonly password?: string | undefined }) =>
      void ({ password } = options),
    userChangePassword: async (_name: string, changed: string) => void (password = changed),
    userGet: async (name: string) => ({ name, roles: [], noPassword: false }),
  } as Partial<Auth> as Auth
  const node = { store: new FakeStore(), leases: {}, session: {}, auth } as unknown as NonNullable<
    HarnessOptions['node']
  >
  return { ...(await runInHarness(['user', word, 'ada'], { node, ...options })), password }
}

test('a terminal is asked, and Enter ends the password', async () => {
  for (const word of ['add', 'passwd'] as const) {
    const { code, err, password } = await given(word, { typed: ['lo', 'vex', '\u007f', 'lace\rmore'] })
    expect({ code, err, password }).toEqual({ code: 0, err: 'Password: \n', password: 'lovelace' })
  }
  expect((await given('add', { typed: ['wrong\u0015pässword\n'] })).password).toBe('pässword')
})

test('Ctrl-C ends the question, and nothing is changed', async () => {
  const { code, err, password, connections } = await given('add', { typed: ['lo', '\u0003', 've\r'] })
  expect({ code, err, password, connections }).toEqual({
    code: 130,
    err: 'Password: \n',
    password: undefined,
    connections: [],
  })
  expect((await given('add', { typed: ['\r'] })).code).toBe(2)
})

test('the first line of standard input is enough, though its writer is not done', async () => {
  for (const line of ['pw\n', 'a longer one\r\n', 'pässword\n']) {
    async function* open(): AsyncIterable<Uint8Array> {
      yield utf8(line)
      throw new Error('asked for more')
    }
    expect((await given('add', { input: open() })).password).toBe(line.trimEnd())
  }
})

/** From util-linux: runs a command in a pseudo-terminal. Other systems have a different tool with that name. */
const script = '/usr/bin/script'
const hasTerminal = process.platform === 'linux' && existsSync(script)

test.runIf(hasTerminal)('a real terminal does not show what is typed', async () => {
  const command = `'${process.execPath}' --import tsx src/cli/main.ts user add ada; stty -a`
  // The command exits after the prompt, because it has no endpoint.
  const environment = { ...process.env, NITROSTATE_ENDPOINTS: 'none', NO_COLOR: '1' }
  const terminal = spawn(script, ['-qec', command, '/dev/null'], { cwd: root, env: environment })
  let shown = ''
  terminal.stdout.on('data', (chunk: Uint8Array) => {
    if (!shown.includes('Password: ') && `${shown}${String(chunk)}`.includes('Password: '))
      terminal.stdin.write('lovelace\r')
    shown += String(chunk)
  })
  await once(terminal, 'close')
  expect(shown).toMatch(/^Password: \r\nerror: InvalidArgument: NITROSTATE_ENDPOINTS/)
  expect(shown).not.toContain('lovelace')
  expect(shown).toMatch(/ echo /)
})

test('a user who was made without a password, and still has none, is no success', async () => {
  const auth = {
    userChangePassword: async () => undefined,
    userGet: async () => ({ roles: [], noPassword: true }),
  } as unknown as Auth
  const node = { store: new FakeStore(), leases: {}, session: {}, auth } as unknown as NonNullable<
    HarnessOptions['node']
  >
  const { code, out, err } = await runInHarness(['user', 'passwd', 'robot'], { node, input: 'pw\n' })
  expect({ code, out }).toEqual({ code: 1, out: '' })
  expect(err).toMatch(/NoPasswordUser: robot .* still has none: only the owner .* --data-dir/)
})
