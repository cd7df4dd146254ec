import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { restartWithFlags, serverFlags, type RestartableProcess } from '../../src/cli/node-flags.ts'

/** Returns the command lines with which the process re-executes itself. */
function begun(part: Partial<RestartableProcess>): (readonly string[])[] {
  const lines: (readonly string[])[] = []
  restartWithFlags({
    execPath: '/bin/node',
    execArgv: [],
    argv: ['/bin/node', 'main.js', 'server', '--name', 'n 1'],
    env: {},
    execve: (_, args) => void lines.push(args),
    ...part,
  })
  return lines
}

test('a server that is started by hand begins again with the flags, and then has them', () => {
  const [line = [], ...more] = begun({ execArgv: ['--inspect'] })
  expect(line).toEqual(['/bin/node', '--inspect', ...serverFlags, 'main.js', 'server', '--name', 'n 1'])
  expect(more).toEqual([])
  expect(begun({ execArgv: line.slice(1, 2 + serverFlags.length) })).toEqual([])
})

test('the allocator gets its settings with them, but for those that its user has made', () => {
  const environments: unknown[] = []
  begun({ env: { PATH: '/bin', MALLOC_TOP_PAD_: '7' }, execve: (_, _args, env) => void environments.push(env) })
  expect(environments).toEqual([
    { PATH: '/bin', MALLOC_MMAP_THRESHOLD_: '1048576', MALLOC_TRIM_THRESHOLD_: '4194304', MALLOC_TOP_PAD_: '7' },
  ])
})

test("a user's own value of a flag stays", () => {
  for (const flag of serverFlags) {
    const own = flag.replace(/=.*/, '=17').replace('--no-', '--')
    const inOptions = `--no-warnings ${own.replaceAll(/(?<=\w)-/g, '_')}`
    for (const part of [{ execArgv: [own] }, { env: { NODE_OPTIONS: inOptions } }]) {
      const others = serverFlags.filter((other) => other !== flag)
      expect(begun(part).flat()).toEqual(expect.arrayContaining(others))
      expect(begun(part).flat()).not.toContain(flag)
    }
  }
})

test('it goes on as it is where Node can not do that, or another process would lose its channel to it', () => {
  const execve = (): never => {
    throw new Error('EPERM')
  }
  expect(begun({ execve })).toEqual([])
  expect(begun({ send: () => true })).toEqual([])
  const { execve: _, ...without } = { execve, execPath: '', execArgv: [], argv: [], env: {} }
  expect(() => restartWithFlags(without)).not.toThrow(Error)
})

test('it does not begin again if that would close a descriptor that a setting names', () => {
  const argv = ['/bin/node', 'main.js', 'server']
  expect(begun({ argv: [...argv, '--config', '/dev/fd/11'] })).toEqual([])
  expect(begun({ argv: [...argv, '--key-file=/proc/self/fd/3'] })).toEqual([])
  expect(begun({ env: { NITROSTATE_CONFIG: '/dev/fd/20' } })).toEqual([])
  expect(begun({ argv: [...argv, '--config', '/dev/fd/0'] })).toHaveLength(1)
})

test('the Node that runs this knows the flags', () => {
  expect(execFileSync(process.execPath, [...serverFlags, '-p', '1'], { encoding: 'utf8' })).toBe('1\n')
})
