import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { runInHarness } from './harness.ts'
import { actions, commands, mistakesIn } from './command-tree.ts'

const defaults = ['127.0.0.1:7401', '127.0.0.1:7402', '127.0.0.1:7403']

const run = (line: string): ReturnType<typeof runInHarness> => runInHarness(line.split(' '))

test('help tells about a command, as --help behind it does', async () => {
  for (const [help, same] of [
    ['help', '--help'],
    ['help get', 'get --help'],
    ['help member add', 'member add --help'],
  ] as const) {
    const { code, out } = await run(help)
    expect({ code, out }).toEqual({ code: 0, out: (await run(same)).out })
  }
  const unknown = await run('help gett')
  expect(unknown.code).toBe(2)
  expect(unknown.err).toContain('Did you mean get?')
  expect(await run('help member ad')).toMatchObject({ code: 2, out: '', err: expect.stringContaining('mean add?') })
})

test('a guess is a slip of the fingers away, not any word of that length', async () => {
  for (const slip of ['gte', 'ut', 'ehalth', 'staus']) expect((await run(slip)).err, slip).toContain('Did you mean')
  for (const word of ['help nope', 'lease list --revision 1'])
    expect((await run(word)).err, word).not.toContain('Did you')
})

test('the first page fits a screen, begins with what people do first, and names every first word', async () => {
  const { out } = await run('--help')
  const lines = out.trimEnd().split('\n')
  expect(lines.length).toBeLessThan(24)
  expect(lines.filter((line) => line.length > 80)).toEqual([])
  const steps = [...out.matchAll(/^ {2}nitrostate (.*?) {2}/gm)].map(([, line = '']) => line)
  expect(steps.slice(0, 2)).toEqual(['dev', 'put greeting hello'])
  expect(steps.filter((line) => !line.startsWith('helloworld ')).flatMap(mistakesIn)).toEqual([])
  const named = [...out.matchAll(/^\w+: {2,}(.*)$/gm)].flatMap(([, words = '']) => words.split(' '))
  expect(named).toEqual([...commands.keys()].filter((path) => !path.includes(' ')))
  expect(out).toContain('nitrostate help --all')
  expect(await runInHarness([])).toMatchObject({ code: 2, err: out })
})

test('help --all lists every command that does something, with the shared options and the exit codes', async () => {
  const { code, out } = await run('help --all')
  const listed = [...out.matchAll(/^ {2}([a-z][\w -]*?) {2}/gm)].map(([, path]) => path)
  expect({ code, listed }).toEqual({ code: 0, listed: [...actions.keys()] })
  expect(out).toMatch(/--endpoints[^]*Exit codes/)
  expect(out.split('\n').filter((line) => line.length > 80)).toEqual([])
  expect((await run('--help --all')).out).toBe(out)
})

test('help pages have at most 100 columns, and the options of a command stand before those that all commands share', async () => {
  const pages = await Promise.all([...commands.keys()].map(async (path) => (await run(`${path} --help`)).out))
  expect(pages.length).toBeGreaterThan(50)
  for (const page of pages) {
    expect(page.split('\n').filter((line) => line.length > 100)).toEqual([])
    expect(page).not.toMatch(/^Common options:[^]*^Options:/m)
  }
})

test('command lines of etcdctl, Consul and redis-cli are answered with the one that does the same', async () => {
  const habits: readonly (readonly [typed: string, here: string])[] = [
    ['get greeting --revision 1', 'get greeting --rev 1'],
    ['range greet --revision=1 --reverse', 'range greet --rev=1 --reverse'],
    ['role grant app read config/', 'role grant-permission app read config/'],
    ['role revoke app config/', 'role revoke-permission app config/'],
    ['get --prefix config/ --keys-only', 'range --prefix config/ --keys-only'],
    [
      'get config/ --prefix --limit=5 --sort-by=MODIFY --order=DESCEND',
      'range --prefix config/ --limit 5 --sort mod --reverse',
    ],
    ['get a b', 'range --start a --end b'],
    ['get a --from-key --print-value-only', 'range --start a -o value'],
    ['get a -w json', 'get a -o json'],
    ['get --prefix=config/', 'range --prefix config/'],
    ['del config/ --prefix', 'del --prefix config/'],
    ['del jobs/ --from-key', 'del --start jobs/'],
    ['watch config/ --prefix', 'watch --prefix config/'],
    ['watch a b --prev-kv', 'watch --start a --end b --prev'],
    ['put a 1 --prev-kv', 'put a 1 --prev'],
    ['compaction 5', 'compact 5'],
    ['endpoint health --cluster', 'health --cluster'],
    ['endpoint status -w table', 'status'],
    ['lease timetolive 7 --keys', 'lease ttl 7 --keys'],
    ['lease keep-alive 7', 'lease keep 7'],
    ['member add n4 --peer-urls=http://10.0.0.4:7401', 'member add n4 10.0.0.4:7401'],
    ['move-leader n2', 'transfer n2'],
    ['snapshot status backup.snap', 'snapshot verify backup.snap'],
    ['lock nightly ./backup.sh', 'lock nightly -- ./backup.sh'],
    ['version', '--version'],
    ['kv get -recurse config/', 'range --prefix config/'],
    ['kv put a 1', 'put a 1'],
    ['members', 'member list'],
    ['agent -dev', 'dev'],
    ['GET a', 'get a'],
    ['SET a 1 EX 30', 'put a 1 --ttl 30s'],
    ['SET a 1 NX PX 30000', 'lock a --ttl 30000ms'],
    ['KEYS user:*', 'range user: --keys-only'],
    ['SET a 1 PX 5', 'put a 1 --ttl 1s'],
    ['PING', 'health'],
    ['FLUSHALL', 'del --all'],
    ['ls config/', 'range config/'],
    ['list', 'range'],
    ['rm a', 'del a'],
    ['remove a', 'del a'],
    ['delete a', 'del a'],
    ['backup all.snap', 'snapshot save all.snap'],
    ['snapshot create all.snap', 'snapshot save all.snap'],
    ['restore all.snap', 'snapshot restore --help'],
    ['start', 'dev'],
    ['user remove ada', 'user delete ada'],
    ['-v', '--version'],
  ]
  for (const [typed, here] of habits) {
    const { code, err, connections } = await run(typed)
    expect({ typed, code, connections }).toEqual({ typed, code: 2, connections: [] })
    expect(err.split('\n').at(-2), typed).toBe(`hint: nitrostate ${here}`)
    expect(err, typed).not.toContain('Did you mean')
    // The suggested command is valid: it fails because there is no cluster, not with a usage error.
    if (here !== 'dev') expect((await runInHarness(here.split(' '), { down: defaults })).code, here).not.toBe(2)
  }
})

test('what is advised never deletes more than was typed', async () => {
  const slips: readonly (readonly [typed: readonly string[], here: string | undefined])[] = [
    [['del'], 'del KEY'],
    [['rm'], 'del KEY'],
    [['del', '--prefix'], 'del --prefix PREFIX'],
    [['del', '--prefix', ''], 'del --prefix PREFIX'],
    [['del', '', '--prefix'], 'del --prefix PREFIX'],
    [['kv', 'delete', '-recurse', ''], 'del --prefix PREFIX'],
    [['del', '--from-key', ''], 'del --prefix PREFIX'],
    [['del', 'a', 'z'], 'del a'],
    [['UNLINK', 'a', 'z'], 'del a'],
    [['del', 'jobs/', '--prefix', 'users/'], undefined],
    [['del', '', '--prefix', 'a'], undefined],
    [['del', 'jobs/', '--prefix=users/'], undefined],
  ]
  for (const [typed, here] of slips) {
    const { code, err, connections } = await runInHarness(typed)
    expect({ typed, code, connections }).toEqual({ typed, code: 2, connections: [] })
    expect(/^hint: nitrostate (.*)$/m.exec(err)?.[1], typed.join(' ')).toBe(here)
  }
  expect((await run('del --help')).out).toMatch(/without --end, to the last\s+key/)
})

test('a range that would be empty is not advised', async () => {
  for (const typed of ['watch k --prefix k', 'get user name', 'watch user name'])
    expect((await run(typed)).err, typed).not.toContain('hint: nitrostate')
})

test('a value without quotes is answered with them', async () => {
  expect((await run('put greeting hello world again')).err).toContain(
    "hint: nitrostate put greeting 'hello world again'",
  )
})

test('a mistake that is no habit gets no other command', async () => {
  for (const typed of ['get a --nonsense', 'get', 'gett a', 'range --limit 0'])
    expect((await run(typed)).err, typed).not.toContain('hint: nitrostate')
  expect((await runInHarness(['get', "it's", 'j k'])).err).toContain(
    String.raw`hint: nitrostate range --start 'it'\''s' --end 'j k'`,
  )
})

test('completion makes bash know commands, flags and their values', async () => {
  const { out } = await run('completion bash')
  const completed = (...words: string[]): string[] => {
    const set = `COMP_WORDS=(${words.map((word) => `'${word}'`).join(' ')}); COMP_CWORD=${words.length - 1}`
    const script = `${out}\n${set}; _nitrostate; printf '%s ' "\${COMPREPLY[@]}"`
    return execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trim().split(' ')
  }
  expect(completed('nitrostate', 'sna')).toEqual(['snapshot'])
  expect(completed('nitrostate', 'member', 'l')).toEqual(['list'])
  expect(completed('nitrostate', 'member', 'add', 'n4', '--time')).toEqual(['--timeout'])
  expect(completed('nitrostate', 'get', 'a', '-o', 'json')).toEqual(['json', 'jsonl'])
  for (const shell of ['zsh', 'fish']) expect((await run(`completion ${shell}`)).out).toContain('/member/add')
  expect((await run('completion tcsh')).code).toBe(2)
})
