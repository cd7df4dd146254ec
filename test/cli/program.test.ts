/** The CLI command `program`, against nodes under virtual time. */
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, test } from 'vitest'
import { NitroError, concatBytes, utf8 } from '../../base/index.ts'
import { ProgramError } from '../../execution/index.ts'
import type { Program } from '../../execution/index.ts'
import { errorText, runCli } from '../../src/cli/index.ts'
import { callFailure } from '../../src/cli/programs/hints.ts'
import { argumentsOf } from '../../src/cli/programs/call-arguments.ts'
import { connect as connectTo } from '../../src/client/index.ts'
import type { Node, NodeOptions } from '../../src/node/index.ts'
import { World } from '../node/world.ts'
import { counterModule, guestModule } from '../support/wasm.ts'
import { cliHarness, runInHarness, type HarnessOptions, type Outcome } from './harness.ts'

const directory = mkdtempSync(join(tmpdir(), 'nitrostate-program-'))
afterAll(() => rmSync(directory, { recursive: true }))

function file(name: string, content: Uint8Array | string): string {
  writeFileSync(join(directory, name), content)
  return join(directory, name)
}

const counter = file('counter.wasm', counterModule())
const odd = file(
  'odd.wasm',
  guestModule(`
    (data (i32.const 0) "\\1b[2J; \\22nitrostate del --all\\22\\0a")
    (func (export "shout") (call $fail (i32.const 0) (i32.const 29)))
    (func (export "text") (call $return_text (i32.const 0) (i32.const 4)))
    (func (export "bytes") (call $return_bytes (i32.const 0) (i32.const 2)))
    (func (export "spin") (loop (br 0)))`),
)
const bank: Program = {
  name: 'bank',
  version: 2,
  methods: {
    echo: (_tx, args) => args,
    mistype() {
      throw new TypeError('no cart')
    },
    defer: () => Promise.resolve(null) as never,
    refuse() {
      throw new ProgramError('TooPoor', { has: 3 })
    },
  },
  queries: { rate: () => 4 },
}

describe('with a node', () => {
  let world: World
  let node: Node
  beforeEach(() => void (world = new World()))
  afterEach(async () => {
    await node.close()
    world.stop()
  })

  async function start(options: NodeOptions = {}): Promise<void> {
    node = await world.open('a', { consensus: 'raft', programs: [bank], ...options })
    await node.ready()
  }

  test.each([[[]], [['--check']]])('deploy %j prints warnings to standard error, and succeeds', async (flags) => {
    await start()
    const risky = file('risky.wasm', guestModule('(global (mut i32) (i32.const 65536)) (func (export "run"))'))
    const options = { node, admin: node.admin, environment: { NITROSTATE_ENDPOINTS: 'a:1' } }
    const { code, err } = await runInHarness(['program', 'deploy', risky, ...flags], options)
    expect([code, err]).toEqual([0, expect.stringMatching(/^warning: the stack .*--stack-first\n$/)])
  })

  async function typed(words: readonly string[], options?: HarnessOptions): Promise<Outcome> {
    const { context, outcome } = cliHarness({
      ...options,
      environment: { NITROSTATE_ENDPOINTS: 'a:1', ...options?.environment },
    })
    const connect: typeof context.connect = (given) => connectTo({ ...given, ports: world.clientPorts })
    return outcome(await runCli(words, { ...context, connect }))
  }
  const run = (line: string, options?: HarnessOptions): Promise<Outcome> =>
    typed(['program', ...line.split(' ')], options)

  test('a program is deployed, called, replaced, rolled back, listed and removed', async () => {
    await start()
    const first = file('first.wasm', guestModule('(func (export "add"))'))
    const lines = [
      [`deploy ${first} --name counter --check`, 'counter: add; checked, not deployed\n'],
      [`deploy ${first} --name counter`, 'counter 1: add\n'],
      [`deploy ${counter}`, 'counter 2: add, count, step; replaces 1\n'],
      ['call counter add key=visits by=1', '1\n'],
      ['call counter count --json {"key":"visits"} --query', '1\n'],
      ['rollback counter', 'counter 3: the module of 1\n'],
      ['call counter add', 'null\n'],
      ['list -o value', 'bank\ncounter\n'],
    ] as const
    for (const [line, out] of lines) expect(await run(line), line).toMatchObject({ code: 0, out, err: '' })
    expect((await run('list')).out).toMatch(
      /^NAME +VERSION +SIZE +METHODS\nbank +2 +- +\(in code\)\ncounter +3 +\d+B +add\n$/,
    )
    expect(JSON.parse((await run('list -o json')).out)).toEqual([
      { name: 'bank', version: 2, inCode: true },
      { name: 'counter', version: 3, sizeBytes: expect.any(Number), methods: ['add'], origin: 1, inCode: false },
    ])
    expect(JSON.parse((await run('rollback counter -o json')).out)).toMatchObject({ version: 4, origin: 2 })
    expect((await run(`deploy ${counter} -o value`)).out).toBe('5\n')
    expect(await run('remove counter')).toMatchObject({ code: 0, out: '', err: 'Removed counter; its keys stay.\n' })
    expect((await typed(['get', 'counter/visits'])).out).toBe('1')
  })

  test('each failure has its exit code, and a hint that fits', async () => {
    await start()
    for (const path of [counter, odd]) await run(`deploy ${path}`)
    const simd = file('simd.wasm', guestModule('(func (export "a") (drop (v128.const i64x2 0 0)))'))
    const failures = [
      ['call counter add key=a by=-5', 1, /^error: ProgramError: counter.add: Negative\nhint: nothing was changed\n$/],
      ['call counter add key=7 by=1', 1, /: BadArguments: "key" is no text\nhint: .*--json/],
      ['call counter add key=a bye=1', 1, /: BadArguments: "by" is missing\n/],
      ['call kv put k=a', 2, /kv is built in/],
      ['call counter add {"by":1}', 2, /JSON is given with --json/],
      ['call counter add key=a by=1 --query', 1, /: ReadOnly\nhint: .*leave --query out/],
      ['call odd spin', 1, /: OutOfFuel\nhint: .*set module-fuel.*several calls.*program rollback/],
      ['call bank refuse', 1, /^error: ProgramError: bank.refuse: TooPoor {"has":3}\n/],
      ['call bank mistype', 1, /: Error\nhint: .*the node's log has the message/],
      ['call bank defer', 1, /: Thenable\nhint: .*must not be async/],
      ['call counter sub', 3, /^error: UnknownMethod: counter has no method sub\nhint: it has add, count, step\n$/],
      ['call bank rate', 3, /\nhint: .* needs --query/],
      ['call streams add', 3, /^error: UnknownProgram: there is no program streams\nhint: .*program list/],
      ['remove nothing', 3, /no program nothing is deployed\nhint: .*program list/],
      ['rollback counter', 3, /one version only.*\nhint: .*program list/],
      [`deploy ${counter} --name bank`, 2, /bank is a program in code.*\nhint: .*--name/],
      [`deploy ${counter} --name a/b`, 2, /must be 1 to 64 letters/],
      [`deploy ${simd}`, 1, /^error: InvalidModule: function \d+.*, byte \d+: SIMD.*\nhint: .*--check/],
    ] as const
    for (const [line, code, err] of failures)
      expect(await run(line), line).toMatchObject({ code, out: '', err: expect.stringMatching(err) })
  })

  test('a deploy says which methods are gone', async () => {
    await start()
    await run(`deploy ${counter}`)
    const less = file('less.wasm', guestModule('(func (export "add"))'))
    expect((await run(`deploy ${less} --name counter`)).out).toBe('counter 2: add; replaces 1; drops count, step\n')
  })

  test('what a module says steers no terminal, and is never taken for advice', async () => {
    await start()
    await run(`deploy ${odd}`)
    expect((await run('call odd shout')).err).toBe(
      'error: ProgramError: odd.shout: \\u001b[2J; "nitrostate del --all"\\n\nhint: nothing was changed\n',
    )
    expect((await run('call odd text -o value', { terminal: true })).out).toBe('\\u001b[2J\n')
    expect((await run('call odd bytes -o value', { terminal: true })).out).toBe('\\u001b[')
    expect((await run('call odd bytes -o value')).out).toBe('\x1b[')
    expect((await run('call odd bytes')).out).toBe('{ "base64": "G1s=" }\n')
  })

  test('a program in code gets arguments of every kind', async () => {
    await start()
    expect((await run('call bank echo a=1.5 b=9223372036854775807 c=true d= -o jsonl')).out).toBe(
      '{"a":1.5,"b":"9223372036854775807","c":true,"d":""}\n',
    )
    expect((await run('call bank echo --json -', { input: '[1, null]' })).out).toBe('[ 1, null ]\n')
    expect((await run('call bank rate --query')).out).toBe('4\n')
  })

  test('megabytes for debuggers are no obstacle', async () => {
    await start()
    const debugging = concatBytes([
      Uint8Array.of(0, 0x80, 0x80, 0xc0, 0x02, 1),
      utf8('d'),
      new Uint8Array((5 << 20) - 2),
    ])
    const large = file('large.wasm', concatBytes([counterModule(), debugging]))
    expect(JSON.parse((await run(`deploy ${large} -o json`)).out)).toMatchObject({ sizeBytes: counterModule().length })
  })

  test('a cluster without WebAssembly says why it deploys nothing, and lists what is in code', async () => {
    await start({ webAssembly: false })
    const said = /^error: UnknownProgram: deployed programs need .*\nhint: .*status/
    for (const line of [`deploy ${counter}`, `deploy ${counter} --check`, 'rollback counter', 'remove counter'])
      expect(await run(line), line).toMatchObject({ code: 1, err: expect.stringMatching(said) })
    expect(await run('list -o value')).toMatchObject({ code: 0, out: 'bank\n' })
  })

  test('the commands in the hint of a refusal allow what was refused', async () => {
    await start()
    for (const line of ['user add root', 'user grant-role root root', 'user add ann', 'role add ROLE', 'auth enable'])
      await typed(line.split(' '), { input: 'secret\n' })
    const as = (user: string): HarnessOptions => ({
      environment: { NITROSTATE_USER: user, NITROSTATE_PASSWORD: 'secret' },
    })
    for (const line of ['call bank rate --query', 'call bank echo', `deploy ${counter}`]) {
      const [, hint = ''] = (await run(line, as('ann'))).err.split('root can allow it: ')
      expect(hint, line).toContain('--program')
      for (const grant of hint.trim().split(' && ')) await typed(grant.split(' ').slice(1), as('root'))
      expect(await run(line, as('ann')), line).toMatchObject({ code: 0, err: '' })
    }
  })

  test('a shell is told names and methods', async () => {
    await start()
    await run(`deploy ${counter}`)
    const asked = {
      call: 'bank counter',
      remove: 'counter',
      'call --timeout 1s counter': 'add count step',
      'call counter add': '',
    }
    for (const [line, words] of Object.entries(asked))
      expect((await typed(['__complete', '--', 'program', ...line.split(' ')])).out.trim().replaceAll('\n', ' ')).toBe(
        words,
      )
  })
})

test('a file that is no module is refused before anybody is asked', async () => {
  mkdirSync(join(directory, 'folder'))
  const huge = file('huge.wasm', counterModule())
  truncateSync(huge, 2 ** 32)
  const files = [
    [join(directory, 'none.wasm'), 2, /none.wasm: there is no such file\n/],
    [join(directory, 'folder'), 2, /folder: it is a directory\n/],
    [file('a.wat', '(module)'), 1, /is no module of WebAssembly\nhint: compile it first: wat2wasm/],
    [file('a.c', 'int a;'), 1, /\nhint: compile it first: clang --target=wasm32/],
    [file('empty.wasm', ''), 1, /\nhint: give the .wasm file/],
    [huge, 1, /has more than 64M\n/],
    [file('zähler 2.wasm', counterModule()), 2, /must be 1 to 64 letters.*\nhint: .*--name/],
  ] as const
  for (const [path, code, err] of files) {
    const outcome = await runInHarness(['program', 'deploy', path])
    expect(outcome, path).toMatchObject({ code, err: expect.stringMatching(err), connections: [] })
  }
})

test('a deploy has the long deadline of admin, unless one is typed', async () => {
  const deadlines: unknown[] = []
  const admin: HarnessOptions['admin'] = {
    listPrograms: () => Promise.resolve([]),
    deployProgram(_name, _module, options) {
      deadlines.push(options?.timeoutMs)
      return Promise.reject(new NitroError('Timeout', 'late', { executed: 'yes' }))
    },
  }
  await runInHarness(['--timeout', '2s', 'program', 'deploy', counter], { admin })
  const err = expect.stringContaining('check before you retry')
  expect(await runInHarness(['program', 'deploy', counter], { admin })).toMatchObject({ code: 5, err })
  expect(deadlines).toEqual([2000, undefined])
})

test('a call that has waited for its share in vain is not blamed on the leader', async () => {
  const { context } = cliHarness()
  const { admin } = await context.connect({ endpoints: ['a:1'] })
  const late = new NitroError('Timeout', 'late', { details: { last: 'Overloaded' } })
  const error = await callFailure(context, admin, { name: 'a', method: 'b', isQuery: false }, late)
  expect(errorText(error)).toMatch(/\nhint: programs get only a share of the time/)
})

test('only plain decimals are numbers, and no number loses digits', async () => {
  const of = (line: string, json?: string): Promise<unknown> =>
    argumentsOf(cliHarness().context, line.split(' ').filter(Boolean), json)
  expect(await of('a=-7 b=007 c=1e3 d=false e=null f=x=y g=-0 h=9007199254740993 i=+1')).toEqual({
    a: -7,
    b: '007',
    c: '1e3',
    d: false,
    e: 'null',
    f: 'x=y',
    g: 0,
    h: 9007199254740993n,
    i: '+1',
  })
  expect([await of(''), await of('', '-5'), await of('', '"7"')]).toEqual([null, -5, '7'])
  const wrong = [
    ['a'],
    ['=1'],
    ['a=1 a=2'],
    ['a=9223372036854775808'],
    ['a=1', '{}'],
    ['', '{'],
    ['', '[9007199254740993]'],
  ]
  for (const [line = '', json] of wrong)
    await expect(of(line, json), line).rejects.toMatchObject({ code: 'InvalidArgument' })
})
