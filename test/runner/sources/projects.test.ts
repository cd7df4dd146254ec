/** What `run` finds out about a project: how it is built, and what its user must be warned of. */
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openCode } from '../../../src/platform/runner/sources/index.ts'
import { folderWith } from '../folders.ts'
import type { Files } from '../folders.ts'

const open = (files: Files) => openCode(folderWith({ 'index.js': '', ...files }))
const naming = (packageManager: string) => ({ 'package.json': JSON.stringify({ packageManager }) })

test.each<[Files, object]>([
  [{}, {}],
  [{ 'package.json': '{ "scripts": { "build": "tsc" } }' }, { buildGetsEnv: true }],
  [{ 'pnpm-lock.yaml': '' }, { packageManager: 'pnpm', requiresPackageManager: true }],
  [{ 'pnpm-workspace.yaml': '' }, { packageManager: 'pnpm', requiresPackageManager: true }],
  [{ 'yarn.lock': '' }, { packageManager: 'yarn', requiresPackageManager: true }],
  [{ 'yarn.lock': '', 'package-lock.json': '' }, {}],
  [
    { 'yarn.lock': '', 'package-lock.json': '', ...naming('yarn@4.1.0') },
    { packageManager: 'yarn', requiresPackageManager: true },
  ],
  [{ 'yarn.lock': '', ...naming('npm@11.0.0') }, {}],
  [naming('yarn@1.22.22'), {}],
  [{ 'yarn.lock': '', '.gitignore': 'yarn.lock', 'docs/pnpm-lock.yaml': '' }, {}],
])('the files %j are built by the rules %j', async (files, rules) => {
  expect((await open(files)).source).toEqual({ folder: expect.any(String), ...rules })
})

test('the .env files that stay behind are named, also ignored ones, but not examples or folders', async () => {
  const files = {
    '.env.production': '',
    'api/.env': '',
    'prod.env': '',
    '.env.example': '',
    '.env-sample': '',
    'example.env': '',
    '.env/pyvenv.cfg': '',
    '.gitignore': '.env*',
  }
  expect((await open(files)).warnings).toEqual([
    expect.stringContaining('leaves out .env.production, api/.env, prod.env; '),
  ])
})

test.each<[string, string | Buffer]>([
  ['.npmrc', '//npm.example/:_authToken=hunter2'],
  ['.npmrc', '; //npm.example/:_password = "hunter2"\r\n'],
  ['api/.npmrc', Buffer.from('\uFEFF_auth=hunter2', 'utf16le')],
  ['.npmrc', 'registry=https://ada:hunter2@npm.example/'],
  ['.yarnrc', '"//npm.example/:_authToken" hunter2'],
  ['.yarnrc.yml', 'npmAuthToken: "hunter2"'],
])('a token in %s is refused, and not shown: %#', async (path, content) => {
  const { message } = await open({ [path]: content }).catch((error) => error)
  expect(message).toContain(`${path} has a token`)
  expect(message).not.toContain('hunter2')
})

const { privateKey } = generateKeyPairSync('ed25519')
const pem = privateKey.export({ type: 'pkcs8', format: 'pem' })

test.each([
  ['tls/server.key', pem],
  ['windows.pem', Buffer.from(`\uFEFF${pem.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['account.json', JSON.stringify({ private_key: pem })],
  ['id_ed25519', pem.replaceAll('PRIVATE', 'OPENSSH PRIVATE')],
  ['backup.key', `AGE-SECRET-KEY-1${'Q'.repeat(58)}\n`],
])('the private key in %s is refused', async (path, content) => {
  await expect(open({ [path]: content })).rejects.toThrow(`${path} has a private key`)
})

test.each<Files>([
  { '.npmrc': '//npm.example/:_authToken=${NPM_TOKEN}\nregistry=https://npm.example:8443/@acme' },
  { '.npmrc': '_auth=\r\nfund=false' },
  { '.yarnrc.yml': 'npmAuthToken: "${NPM_TOKEN}"' },
  { '.npmrc': '_auth=hunter2', '.gitignore': '.npmrc' },
  { 'server.key': pem, '.gitignore': '*.key' },
  { 'server.key': privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'p' }) },
  { 'pem.js': 'const pem = `-----BEGIN PRIVATE KEY-----\\n${body}\\n-----END PRIVATE KEY-----`' },
])('other files pack no token or key: %#', async (files) => {
  expect((await open(files)).warnings).toEqual([])
})

test('a package without its workspace is told to run the root', async () => {
  const files = { 'package.json': '{ "dependencies": { "shared": "workspace:*" } }' }
  expect((await open(files)).warnings).toEqual([expect.stringMatching(/shared .* run the root/)])
  expect((await open({ ...files, 'pnpm-lock.yaml': '' })).warnings).toEqual([])
})

test('submodules and files in Git LFS that are missing are named, in a folder and in a commit', async () => {
  const folder = folderWith({
    'web/index.js': '',
    'web/logo.png': `version https://git-lfs.github.com/spec/v1\noid sha256:${'a'.repeat(64)}\nsize 5000\n`,
    'present/index.js': '',
    '.gitmodules': '[submodule "a"]\r\n\tpath = web/theme\r\n[submodule "b"]\r\n\tpath = present\r\n',
  })
  for (const empty of ['web/theme', 'web/uploads']) mkdirSync(join(folder, empty))
  expect((await openCode(folder)).warnings).toEqual([
    expect.stringContaining('submodules web/theme; run "git submodule update'),
    expect.stringContaining('in place of web/logo.png; run "git lfs pull"'),
  ])
  const addSubmodule = `update-index --add --cacheinfo 160000,${'b'.repeat(40)},web/theme`
  for (const line of ['init -q', 'add .', addSubmodule, '-c user.name=a -c user.email=a@example.com commit -m one'])
    execFileSync('git', line.split(' '), { cwd: folder })
  const commit = await openCode(`file://${folder}#:web`)
  await commit.close()
  expect(commit.warnings).toEqual([
    expect.stringContaining('submodules theme; clone'),
    expect.stringContaining('in place of logo.png; clone'),
  ])
})

test("Bun's lockfile is refused unless another one pins the versions, or the project asks for npm", async () => {
  for (const lockfile of ['bun.lock', 'bun.lockb'])
    await expect(open({ [lockfile]: '' })).rejects.toThrow(/ignore bun\.lock.* --package-lock-only/)
  for (const other of [{ 'yarn.lock': '' }, { 'package-lock.json': '' }, naming('npm@11.0.0')])
    expect((await open({ 'bun.lock': '', ...other })).warnings).toEqual([])
})
