/** Packing and unpacking the source folder of a service, with git and tar as oracles. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  chmodSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { listFolder, pack } from '../../../src/platform/runner/sources/folder.ts'
import { readObject } from '../../../src/platform/runner/sources/manifest.ts'
import { headerOf, paddingAfter, tarEnd } from '../../../src/platform/runner/sources/tar.ts'
import type { TarEntry } from '../../../src/platform/runner/sources/tar.ts'
import { unpack } from '../../../src/platform/runner/sources/unpack.ts'
import { folderWith } from '../folders.ts'

const filesOf = async (folder: string): Promise<string[]> =>
  (await listFolder(folder)).entries.filter(({ type }) => type !== 'directory').map(({ path }) => path)
const long = `${'verzeichnis-ä/'.repeat(9)}${'n'.repeat(120)}.js`

describe('a packed folder', () => {
  test('is the same whenever and in whatever order its files were written, and differs by an executable bit', async () => {
    const [one, other] = [folderWith({ 'a.js': '1', 'b/c.js': '2' }), folderWith({ 'b/c.js': '2', 'a.js': '1' })]
    utimesSync(join(other, 'a.js'), 5, 5)
    chmodSync(join(other, 'b/c.js'), 0o600)
    const hashOf = async (folder: string): Promise<string> => (await pack(await listFolder(folder))).hash
    expect(await hashOf(other)).toBe(await hashOf(one))
    chmodSync(join(other, 'a.js'), 0o700)
    expect(await hashOf(other)).not.toBe(await hashOf(one))
  })

  test('leaves out what a .gitignore in UTF-16 names, and takes a folder of that name for a folder', async () => {
    const wide = Buffer.from('\uFEFFsecret\r\n', 'utf16le')
    const folder = folderWith({ '.gitignore': wide, secret: '', 'a/.gitignore/b': '' })
    expect(await filesOf(folder)).toEqual(['.gitignore', 'a/.gitignore/b'])
  })

  test('leaves out what a .gitignore with carriage returns as line ends names', async () => {
    expect(await filesOf(folderWith({ '.gitignore': 'log\rsecret\r', secret: '' }))).toEqual(['.gitignore'])
  })

  test('is refused for a package.json in UTF-16', async () => {
    const folder = folderWith({ 'package.json': Buffer.from('\uFEFF{}', 'utf16le') })
    await expect(readObject(folder, 'package.json')).rejects.toThrow(/package.json: .* save it as UTF-8/)
  })

  test.runIf(process.platform === 'linux')('is refused for a name in Latin-1, unless that is ignored', async () => {
    const folder = folderWith()
    writeFileSync(Buffer.concat([Buffer.from(`${folder}/`), Buffer.from('café.txt', 'latin1')]), '')
    await expect(filesOf(folder)).rejects.toThrow(/caf..txt is not UTF-8/)
    writeFileSync(join(folder, '.gitignore'), '*.txt')
    expect(await filesOf(folder)).toEqual(['.gitignore'])
  })

  test.each(['ours', 'tar'])('comes out as it went in, unpacked by %s', async (by) => {
    const folder = folderWith({ 'run.sh': '#!/bin/sh', [long]: 'x'.repeat(70_000), empty: '' })
    chmodSync(join(folder, 'run.sh'), 0o755)
    symlinkSync(join(folder, long), join(folder, 'link'))
    const archive = join(folderWith({ 'code.tgz': (await pack(await listFolder(folder))).bytes }), 'code.tgz')
    const into = folderWith()
    if (by === 'ours') await unpack(archive, into)
    else
      execFileSync('tar', ['-xzf', archive, '-C', into], {
        env: { ...process.env, LC_ALL: 'C.UTF-8' },
        stdio: 'ignore',
      })
    expect(await listFolder(into)).toEqual({ ...(await listFolder(folder)), root: into })
    expect([readlinkSync(join(into, 'link')), readFileSync(join(into, 'link')).length]).toEqual([long, 70_000])
    expect(['run.sh', 'empty'].map((name) => statSync(join(into, name)).mode & 0o100)).toEqual([0o100, 0])
  })

  test('has no packages, secrets, history, or data of a node', async () => {
    const paths = [
      'a/node_modules/x',
      '.git/HEAD',
      '.env',
      'a/.env.local',
      'data/identity',
      'data/log/1',
      'data/state/1',
    ]
    const folder = folderWith(Object.fromEntries([...paths, 'environment.js', 'log/a'].map((path) => [path, ''])))
    expect(await filesOf(folder)).toEqual(['environment.js', 'log/a'])
  })

  test('has no files of variables, however they are named, but code with a similar name', async () => {
    const secret = ['prod.env', 'a/Prod.ENV', '.env-production', '.env_local', '.envrc', '.env/pyvenv.cfg']
    const code = ['.environment.js', 'app.env.js', 'env', 'next-env.d.ts', 'process.env/index.js']
    const folder = folderWith(Object.fromEntries([...secret, ...code].map((path) => [path, ''])))
    expect(await filesOf(folder)).toEqual(code)
  })

  test('leaves out what git leaves out', async () => {
    const rules = [
      '*.log',
      '!keep.log',
      '/top',
      'build/',
      'a/**/deep',
      '**/any/x',
      'out/**',
      '!out/b',
      '#no',
      String.raw`\#yes`,
    ]
    const more = ['f?o', '[a-c]x', '[!a-c]y', 'space  ', String.raw`kept\ `, 'a+(b)', 'x**y', '[z-a]', 'half[']
    const names = [
      '1.log',
      'keep.log',
      'top',
      'build',
      'build2/build/f',
      'a/deep',
      'a/b/c/deep',
      'any/x',
      'out/a',
      'out/b',
    ]
    const others = [
      '#no',
      '#yes',
      'foo',
      'f/o',
      'bx',
      'dx',
      'by',
      'dy',
      'space',
      'kept ',
      'kept',
      'a+(b)',
      'xzy',
      'x/y',
      'own',
    ]
    const paths = ['', 'sub/'].flatMap((base) => [...names, ...others].map((name) => base + name))
    const folder = folderWith({
      ...Object.fromEntries(paths.map((path) => [path, ''])),
      '.gitignore': `\uFEFF${[...rules, ...more].join('\r\n')}`,
      'sub/.gitignore': '!1.log\n/own\n',
    })
    const git = (...args: string[]): string => execFileSync('git', args, { cwd: folder, encoding: 'utf8' })
    git('init', '--quiet')
    const theirs = git('ls-files', '-z', '--others', '--exclude-per-directory=.gitignore').split('\0').slice(0, -1)
    expect(theirs.length).toBeLessThan(paths.length - 20)
    expect((await filesOf(folder)).sort()).toEqual(theirs.sort())
  })

  test('with a link that leaves it is refused, unless that is ignored', async () => {
    const [folder, ignoring] = [folderWith(), folderWith({ '.gitignore': 'shared' })]
    for (const one of [folder, ignoring]) symlinkSync('..', join(one, 'shared'))
    await expect(listFolder(folder)).rejects.toThrow(/the link shared leads out of the folder/)
    expect(await filesOf(ignoring)).toEqual(['.gitignore'])
  })

  test('above a limit is refused, with what is large and the other ways', async () => {
    const noise = createHash('shake256', { outputLength: 5_000 }).digest()
    const folder = folderWith({ 'a.js': '1', 'films/one': noise })
    const limits = { folderBytesMax: 4_000, unpackedBytesMax: 6_000, filesMax: 3 }
    const refusal = { code: 'RequestTooLarge', message: expect.stringMatching(/films 5.0 kB.*git.*npm/) }
    await expect(pack(await listFolder(folder, limits), limits)).rejects.toMatchObject(refusal)
    await expect(listFolder(folder, { ...limits, unpackedBytesMax: 5_000 })).rejects.toMatchObject(refusal)
    await expect(listFolder(folder, { ...limits, filesMax: 2 })).rejects.toMatchObject(refusal)
  })
})

describe('unpacking', () => {
  const file = (path: string, bytes = 1): Buffer =>
    Buffer.concat([header({ path, bytes }), Buffer.alloc(bytes, 1), paddingAfter(bytes)])
  const link = (path: string, target: string): Buffer => header({ type: 'link', path, target })
  const header = (entry: Partial<TarEntry>): Buffer =>
    headerOf({ type: 'file', path: '', bytes: 0, isExecutable: false, target: '', ...entry })

  test('keeps the last of two entries for one file, as npm does', async () => {
    const folder = folderWith({
      'code.tgz': gzipSync(Buffer.concat([file('package/./a', 5), file('package/a', 2), tarEnd])),
    })
    await unpack(join(folder, 'code.tgz'), join(folder, 'into'), { strip: 1 })
    expect(statSync(join(folder, 'into/a')).size).toBe(2)
  })

  test.each<[string, RegExp, readonly Buffer[]]>([
    ['a path that goes up', /outside/, [file('a/../../beside')]],
    ['a path from the root', /outside/, [file('/')]],
    ['a link that goes up', /leads out/, [link('up', '..')]],
    ['links that go up together', /leads out/, [link('here', '.'), link('up', 'here/..')]],
    ['a file below a link', /EEXIST/, [link('here', '.'), file('here/a')]],
    ['a file and a link of one name', /EEXIST/, [link('a', 'b'), file('a')]],
    ['too many files', /more than 3 files/, ['a', 'b', 'c', 'd'].map((name) => file(name))],
    ['too many bytes', /more than 10 bytes/, [file('a', 6), file('b', 6)]],
    ['what is no archive', /damaged/, [Buffer.alloc(512, 'x')]],
    ['an extended header of a megabyte', /a name is too long/, [file('n'.repeat(1 << 20))]],
  ])('refuses %s, and writes nothing beside its directory', async (_, why, parts) => {
    const folder = folderWith({ 'code.tgz': gzipSync(Buffer.concat([...parts, tarEnd])) })
    const unpacked = unpack(join(folder, 'code.tgz'), join(folder, 'into'), {
      limits: { filesMax: 3, unpackedBytesMax: 10 },
    })
    await expect(unpacked).rejects.toMatchObject({ code: 'BuildFailed', message: expect.stringMatching(why) })
    expect(readdirSync(folder)).toEqual(['code.tgz', 'into'])
  })

  test('reads a directory that claims a size, a large file, and many small files', async () => {
    const small = Array.from({ length: 100 }, (_, at) => file(`d/${at}`, at * 500))
    const parts = [header({ type: 'directory', path: 'd', bytes: 4096 }), file('large', 5 << 20), ...small, tarEnd]
    const folder = folderWith({ 'code.tgz': gzipSync(Buffer.concat(parts)) })
    await unpack(join(folder, 'code.tgz'), join(folder, 'into'))
    expect(statSync(join(folder, 'into/large')).size).toBe(5 << 20)
    expect(readdirSync(join(folder, 'into/d'))).toHaveLength(100)
  })

  test('ignores whatever follows the end of the archive', async () => {
    const folder = folderWith({
      'code.tgz': gzipSync(Buffer.concat([file('a'), tarEnd, file('b'), Buffer.from('junk')])),
    })
    await unpack(join(folder, 'code.tgz'), join(folder, 'into'))
    expect(readdirSync(join(folder, 'into'))).toEqual(['a'])
  })

  test('reads the format of Unix V7', async () => {
    const folder = folderWith({ a: 'text' })
    execFileSync('tar', ['--format=v7', '-czf', 'code.tgz', 'a'], { cwd: folder })
    await unpack(join(folder, 'code.tgz'), join(folder, 'into'))
    expect(readFileSync(join(folder, 'into/a'), 'utf8')).toBe('text')
  })

  test('refuses an archive that is missing or not compressed', async () => {
    const folder = folderWith({ plain: 'some text' })
    await expect(unpack(join(folder, 'none'), join(folder, 'into'))).rejects.toThrow(/ENOENT/)
    await expect(unpack(join(folder, 'plain'), join(folder, 'into'))).rejects.toThrow(/incorrect header/)
  })

  test.each([
    ['within a file', gzipSync(file('a', 2_000).subarray(0, 1_000))],
    ['within a header', gzipSync(file('a').subarray(0, 100))],
    ['between two entries', gzipSync(file('a'))],
    ['before its first entry', gzipSync('')],
    ['after compression', gzipSync(Buffer.concat([file('a', 200_000), tarEnd])).subarray(0, 200)],
  ])('refuses an archive that is cut off %s', async (_, bytes) => {
    const folder = folderWith({ 'code.tgz': bytes })
    await expect(unpack(join(folder, 'code.tgz'), join(folder, 'into'))).rejects.toThrow(
      /ends too early|unexpected end/,
    )
  })

  test.each(['gnu', 'pax', 'ustar'])('reads long names as tar writes them in the format %s', async (format) => {
    const path = `package/${'directory/'.repeat(12)}index.js`
    const folder = folderWith({ [path]: 'text' })
    execFileSync('tar', [`--format=${format}`, '-czf', 'code.tgz', 'package'], { cwd: folder })
    await unpack(join(folder, 'code.tgz'), join(folder, 'into'), { strip: 1 })
    expect(readFileSync(join(folder, path.replace('package', 'into')), 'utf8')).toBe('text')
  })
})
