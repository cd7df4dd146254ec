/** The CLI reports the exit codes of real child processes as a shell would. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { runChild } from '../../src/cli/run-child.ts'
import { obstacleOf } from '../../src/cli/runnable.ts'
import { runInHarness } from './harness.ts'

let root: string
beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'run-child-'))
  await writeFile(`${root}/plain`, 'no program')
})
afterAll(() => rm(root, { recursive: true, force: true }))

const run = (command: string, ...args: string[]): Promise<number> =>
  runChild({ command, args, environment: {}, input: new Uint8Array() })

test.each([
  ['exit 3', 3],
  ['kill -HUP $$', 129],
  ['kill -ABRT $$', 134],
  ['kill -SEGV $$', 139],
  ['kill -PIPE $$', 141],
  ['kill -TERM $$', 143],
])('%s is %i', async (script, code) => {
  expect(await run('sh', '-c', script)).toBe(code)
})

test('a script whose program is not there says so, and a command is looked for on the path', async () => {
  await writeFile(`${root}/script`, '#!/missing/program\n', { mode: 0o755 })
  const said = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  expect([await run(`${root}/script`), await run('no-such-command')]).toEqual([127, 127])
  expect(said.mock.calls.map(([line]) => line)).toEqual([
    `error: ${root}/script: the program in its first line does not exist\n`,
    'error: there is no command no-such-command\n',
  ])
  said.mockRestore()
  expect(obstacleOf('sh')).toBeUndefined()
})

test('a watch finds out before the first event that its command can not be run', async () => {
  const watch = (...words: string[]) => runInHarness(['watch', 'a', ...words, '--', `${root}/missing`], { obstacleOf })
  expect(await watch()).toMatchObject({ code: 127, err: `error: ${root}/missing does not exist\n`, connections: [] })
})

test('a command that is not there is 127, one that can not be run 126', async () => {
  const said = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  expect([await run(`${root}/missing`), await run(`${root}/plain`), await run(root)]).toEqual([127, 126, 126])
  expect(said.mock.calls.map(([line]) => line)).toEqual([
    `error: ${root}/missing does not exist\n`,
    `error: ${root}/plain is not executable: chmod +x ${root}/plain\n`,
    `error: ${root} is a directory\n`,
  ])
  said.mockRestore()
})
