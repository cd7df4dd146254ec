import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { backupOf } from '../../src/server/backup-options.ts'
import { pathFrom, readConfigFile, resolveServerOptions, settingNames, settings } from '../../src/server/index.ts'
import { optionNames } from '../../src/node/options.ts'
import { nodeOptionsOf } from '../../src/server/node-options.ts'

const dataDir = 'data/n1'

test('flags win over environment, environment over file, file over defaults', () => {
  const file = { path: 'c.json', content: { dataDir: 'from-file', name: 'file', logLevel: 'warn' } }
  const environment = { NITROSTATE_NAME: 'environment', NITROSTATE_LOG_LEVEL: 'error' }
  const options = resolveServerOptions({ flags: { name: 'flag' }, environment, file })
  expect([options.name, options.logLevel, options.dataDir, options.logFormat]).toEqual([
    'flag',
    'error',
    'from-file',
    'auto',
  ])
})

test('a level is the same in any letter case', () => {
  expect(resolveServerOptions({ flags: { dataDir, logLevel: 'WARN', logFormat: 'Json' } })).toMatchObject({
    logLevel: 'warn',
    logFormat: 'json',
  })
})

test('~ is the home directory, unless a directory is called so', () => {
  const content = { dataDir: '~/data/n1', programs: ['~/bank.js', 'a~b.js'] }
  expect(resolveServerOptions({ file: { path: 'c.json', content } })).toMatchObject({
    dataDir: join(homedir(), 'data/n1'),
    programs: [join(homedir(), 'bank.js'), 'a~b.js'],
  })
  expect(['~', '~/a', '~b/a'].map((path) => pathFrom('/h', path, () => false))).toEqual(['/h', '/h/a', '~b/a'])
  expect(pathFrom('/h', '~/a', (path) => path === '~/a')).toBe('~/a')
})

test('the interval of scrubbing needs a unit, or is off', () => {
  const read = (scrubInterval: string) => resolveServerOptions({ flags: { dataDir, scrubInterval } }).scrubInterval
  expect(['1.5h', 'off', '0'].map(read)).toEqual([5_400_000, 0, 0])
  for (const wrong of ['24', '5ms', 'daily', '-1h']) expect(() => read(wrong)).toThrow('such as 12h or 7d, or off')
})

test('the lifetime of tokens is in seconds, unless it has a unit', () => {
  const read = (authTokenTtl: unknown) => resolveServerOptions({ flags: { dataDir, authTokenTtl } }).authTokenTtl
  expect(['300', 300, '1.5h'].map(read)).toEqual([300_000, 300_000, 5_400_000])
  for (const wrong of ['0', '5ms', 'off', '-1', '99999d']) expect(() => read(wrong)).toThrow('such as 300 (seconds)')
})

test('an empty variable counts as not given', () => {
  expect(resolveServerOptions({ flags: { dataDir }, environment: { NITROSTATE_NAME: '' } }).name).toBe('n1')
})

test('without membership the server is one node on the usual address', () => {
  const { name, listen, peers, join: joined } = resolveServerOptions({ flags: { dataDir } })
  expect({ name, listen, peers, joined }).toEqual({
    name: 'n1',
    listen: '127.0.0.1:7401',
    peers: undefined,
    joined: undefined,
  })
})

test('a node that would take the address of another one in the list is refused, unless others reach it elsewhere', () => {
  const flags = { dataDir, name: 'n1', peers: 'n1=127.0.0.1:1,n2=127.0.0.1:2' }
  const resolved = (more: object) => (): unknown => resolveServerOptions({ flags: { ...flags, ...more } })
  expect(resolved({ listen: '127.0.0.1:2' })).toThrow(/^--listen: 127.0.0.1:2 is the address of "n2" .* --name n2 here/)
  expect(resolved({ advertise: '127.0.0.1:2' })).toThrow(/^--advertise: /)
  expect(resolved({ listen: '127.0.0.1:2', advertise: '127.0.0.1:1' })).not.toThrow()
  expect(resolved({ listen: '127.0.0.1:2', name: 'n2' })).not.toThrow()
})

test('a node listens on its own address in the list of peers unless told otherwise', () => {
  const flags = { dataDir, name: 'n2', peers: 'n1=127.0.0.1:1, n2=127.0.0.1:2' }
  expect(resolveServerOptions({ flags })).toMatchObject({
    listen: '127.0.0.1:2',
    peers: { n1: '127.0.0.1:1', n2: '127.0.0.1:2' },
  })
  expect(resolveServerOptions({ flags: { ...flags, listen: '127.0.0.1:9' } }).listen).toBe('127.0.0.1:9')
})

test('every setting can be given in each of its three ways, and reaches the option of its name', () => {
  const samples: Record<string, string> = {
    name: 'n1',
    dataDir: 'd',
    listen: '127.0.0.1:1',
    advertise: 'h:2',
    peers: 'n1=h:1',
    join: 'h:1,h:2',
    learner: 'true',
    invite: 'nsi1.a',
    tls: 'both',
    foundingSecret: 'secret.txt',
    discover: 'h:1,h:2,h:3',
    joinSecret: 'join.txt',
    voters: '5',
    bootstrapExpect: '5',
    foundUntil: '2027-03-01T15:00Z',
    onQuorumLoss: 'reset',
    zone: 'a',
    removeAfterMs: '60000',
    certificateTtlMs: '5000',
    certFile: 'tls.crt',
    keyFile: 'tls.key',
    certByAddress: 'never',
    trustedCaFile: 'ca.crt',
    trustedCaUser: 'root',
    insecure: 'yes',
    allowOrigin: 'https://a.example,http://b.example:8080',
    oidcIssuer: 'https://login.example',
    oidcAudience: 'nitro',
    oidcUser: 'email',
    oidcRoles: 'groups',
    programs: 'a.js,b.js',
    acceptChangedResults: 'true',
    consensus: 'bft',
    operator: '0'.repeat(64),
    services: 'true',
    servicesListen: '127.0.0.1:3',
    servicesCertDir: 'live',
    servicesCallerRate: '5/s',
    servicesCallerBurst: '9',
    servicesCallerConnections: '7',
    servicesCallerProxies: '10.0.0.0/8,::1',
    servicesCallerExempt: '::1',
    servicesCallerIpv6Prefix: '56',
    servicesSiteTimeout: '5m',
    servicesMetricsListen: '127.0.0.1:5',
    dashboardListen: '127.0.0.1:4',
    dashboardReadOnly: 'true',
    quotaBytes: '2G',
    quotaKeys: '5',
    historyRevisions: '500',
    historyBytes: '64M',
    leaseKeys: '20000',
    transactionKeys: '20000',
    previousBytes: '5M',
    backupDir: 'b',
    backupSchedule: '6h',
    backupContinuous: '10s',
    backupEnvironment: 'production',
    backupKeep: '3',
    backupEncryptTo: 'age1a,age1b',
    backupCommand: 'cp "$1" /mnt',
    backupFetchCommand: 'cp -R /mnt/. "$1"',
    backupListCommand: 'ls archive',
    backupMustExist: 'true',
    backupKeyFile: 'backup.key',
    backupTimeoutMs: '60000',
    etcdCompatible: 'true',
    authTokenTtl: '300',
    watchProgressMs: '5000',
    watchMemory: 'shared',
    flagsUpTo: '26',
    webAssembly: 'false',
    tickMs: '20',
    electionTimeoutMs: '300',
    callTimeoutMs: '2000',
    minFreeDiskBytes: '1000000',
    scrubInterval: '12h',
    logLevel: 'debug',
    logFormat: 'json',
    shutdownGraceMs: '1000',
    exitWithParent: '1',
  }
  expect(Object.keys(samples)).toEqual([...settingNames])
  const flags = settingNames.map((name) => settings[name].flag.split(' ', 1)[0])
  // The command line gives each value under the name of its flag.
  expect(flags).toEqual(settingNames.map((name) => `--${name.replaceAll(/[A-Z]/g, (at) => `-${at.toLowerCase()}`)}`))
  for (const key of settingNames) {
    const value = samples[key]
    const oidc = { oidcIssuer: 'https://a.example', oidcAudience: 'a' }
    const isCompany = key.startsWith('oidc')
    const needed = key === 'learner' ? { join: 'h:1' } : /^(?:services.|dashboard)/.test(key) ? { services: true } : {}
    const replica = { discover: 'dns:h:1', joinSecret: 's', listen: 'h:1' }
    const isReplica = /^(?:discover|joinSecret|voters|bootstrapExpect|onQuorumLoss|zone|removeAfterMs)$/.test(key)
    const all = { dataDir, backupDir: 'b', ...needed, ...(isReplica ? replica : {}), ...(isCompany ? oidc : {}) }
    const base = Object.fromEntries(Object.entries(all).filter(([name]) => name !== key))
    const byFlag = resolveServerOptions({ flags: { ...base, [key]: value } })
    const byEnvironment = resolveServerOptions({ flags: base, environment: { [settings[key].environment]: value } })
    const byFile = resolveServerOptions({ flags: base, file: { path: 'c.json', content: { [key]: value } } })
    expect(byFlag[key], key).not.toEqual(undefined)
    expect(byEnvironment, key).toEqual(byFlag)
    expect(byFile, key).toEqual(byFlag)
    // These two name files, which are read first.
    if (key === 'programs' || key === 'joinSecret') continue
    for (const option of optionNames.filter((name) => name === key || name === `${key}Ms`))
      expect(nodeOptionsOf(byFlag)[option], key).toEqual(byFlag[key])
  }
})

test.each([
  [{ servicesListen: '127.0.0.1:1' }, '--services-listen: only a server with --services'],
  [{ services: true, servicesListen: '0.0.0.0:1' }, 'the gateway needs --cert-file'],
  [{ services: true, servicesListen: '127.0.0.1:8082' }, 'calls and the dashboard need a port each'],
  [{ services: true, consensus: 'BFT' }, '--services: on BFT, a hostile member'],
  [{ servicesCallerRate: '5/s' }, '--services-caller-rate: only a server with --services'],
  [{ dashboardReadOnly: true }, '--dashboard-read-only: only a server with --services'],
  [{ services: true, dashboardListen: '0.0.0.0:1' }, '--dashboard-listen: beyond loopback'],
])('services that could not work are refused before anything starts: %j', (flags, message) => {
  expect(() => resolveServerOptions({ flags: { dataDir, ...flags } })).toThrow(message)
})

test('a file may use JSON types where text stands elsewhere', () => {
  const content = { dataDir, peers: { n1: 'h:1' }, insecure: true, tickMs: 25, programs: ['a.js'] }
  expect(resolveServerOptions({ file: { path: 'c.json', content } })).toMatchObject({
    peers: { n1: 'h:1' },
    insecure: true,
    tickMs: 25,
    programs: ['a.js'],
  })
})

test('an origin is the same however it is typed', () => {
  const allowOrigin = 'HTTPS://App.Example:443/,http://localhost:5173'
  expect(resolveServerOptions({ flags: { dataDir, allowOrigin } }).allowOrigin).toEqual([
    'https://app.example',
    'http://localhost:5173',
  ])
  expect(resolveServerOptions({ flags: { dataDir } }).allowOrigin).toEqual([])
})

test('what is wrong is refused with the place it came from', () => {
  const wrong: [Record<string, unknown>, string][] = [
    [{}, '--data-dir is required'],
    [{ dataDir, name: 'a b' }, '--name'],
    [{ dataDir, name: '__proto__=' }, '--name'],
    [{ dataDir, listen: 'http://a:1' }, '--listen: expected host:port (without a scheme)'],
    [{ dataDir, listen: 'a' }, '--listen'],
    [{ dataDir, listen: 'a:70000' }, '--listen'],
    [{ dataDir, advertise: 'a:0' }, '--advertise'],
    [{ dataDir, peers: 'n1' }, '--peers'],
    [{ dataDir, peers: 'n1=h:1,n1=h:2' }, '"n1" is listed twice'],
    [{ dataDir, peers: 'n1=h:1,n2=h:1' }, 'same address'],
    [{ dataDir, peers: 'n2=h:1' }, 'the list has no "n1"'],
    [{ dataDir, peers: 'n1=h:1', join: 'h:2' }, 'not both'],
    [{ dataDir, join: 'h:2,,h:3' }, '--join'],
    [{ dataDir, learner: true }, '--learner'],
    [{ dataDir, allowOrigin: '*' }, '--allow-origin: "*" would allow untrusted pages'],
    [{ dataDir, allowOrigin: 'https://*.app.example' }, 'name each origin'],
    [{ dataDir, allowOrigin: 'app.example' }, '"app.example" is not a web origin'],
    [{ dataDir, allowOrigin: 'null' }, 'is not a web origin'],
    [{ dataDir, allowOrigin: 'file:///' }, 'is not a web origin'],
    [{ dataDir, allowOrigin: 'https://app.example/page' }, 'more than an origin; the origin is https://app.example'],
    [{ dataDir, oidcIssuer: 'https://login.example' }, '--oidc-issuer: OIDC logins need both'],
    [{ dataDir, oidcRoles: 'groups' }, '--oidc-roles: OIDC logins need both'],
    [{ dataDir, tickMs: '0' }, '--tick-ms'],
    [{ dataDir, tickMs: '1.5' }, '--tick-ms'],
    [{ dataDir, logLevel: 'loud' }, 'must be one of debug, info, warn, error, silent'],
  ]
  for (const [flags, message] of wrong)
    expect(() => resolveServerOptions({ flags }), JSON.stringify(flags)).toThrow(message)
  expect(() => resolveServerOptions({ flags: { dataDir }, environment: { NITROSTATE_INSECURE: 'perhaps' } })).toThrow(
    'NITROSTATE_INSECURE',
  )
  const unknown = { path: 'c.json', content: { dataDir, lissten: 'x' } }
  expect(() => resolveServerOptions({ file: unknown })).toThrow('unknown key "lissten" in c.json')
  expect(() => resolveServerOptions({ file: { path: 'c.json', content: [] } })).toThrow('one JSON object')
  expect(() => resolveServerOptions({ file: { path: 'c.json', content: { dataDir, tickMs: true } } })).toThrow(
    '"tickMs" in c.json',
  )
})

test('a configuration file that is missing or no JSON is refused by name', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'nitrostate-options-'))
  try {
    const path = join(directory, 'c.json')
    await expect(readConfigFile(path)).rejects.toThrow(`cannot read the configuration file ${path}`)
    await writeFile(path, '{ name: ')
    await expect(readConfigFile(path)).rejects.toThrow(`${path} is not JSON`)
    await writeFile(path, '{"name":"n7"}')
    expect(await readConfigFile(path)).toEqual({ path, content: { name: 'n7' } })
    await writeFile(path, Buffer.from('\ufeff{"name":"n7"}\r\n', 'utf16le'))
    expect(await readConfigFile(path)).toEqual({ path, content: { name: 'n7' } })
    await writeFile(path, '{\n  "name": "n7"\n  "tls": "on"\n}')
    await expect(readConfigFile(path)).rejects.toThrow(`${path} is not JSON, line 3: `)
  } finally {
    await rm(directory, { recursive: true })
  }
})

test('sizes are bytes or have a unit, in flags, the environment and the file', () => {
  const file = { path: 'c.json', content: { historyBytes: 5000 } }
  const environment = { NITROSTATE_HISTORY_REVISIONS: '0' }
  expect(resolveServerOptions({ flags: { dataDir, quotaBytes: '2GiB' }, environment, file })).toMatchObject({
    quotaBytes: 2 ** 31,
    historyRevisions: 0,
    historyBytes: 5000,
  })
  for (const quotaBytes of ['much', '64', 64, '-1', '0.1B', 1.5, [5], null])
    expect(() => resolveServerOptions({ flags: { dataDir, quotaBytes } })).toThrow('--quota-bytes: expected a size')
})

test('the schedule of backups is an interval or a cron expression, and their settings need a folder', () => {
  const read = (flags: object) => backupOf(resolveServerOptions({ flags: { dataDir, ...flags } }))
  expect(read({})).toBeUndefined()
  expect(read({ backupDir: 'b', backupSchedule: '6h' })).toEqual({ dir: 'b', everyMs: 21_600_000 })
  expect(read({ backupDir: 'b', backupSchedule: '0 3 * * *' })).toEqual({ dir: 'b', cron: '0 3 * * *' })
  expect(() => read({ backupDir: 'b', backupSchedule: '60' })).toThrow('--backup-schedule: expected an interval')
  expect(read({ backupDir: 'b', backupContinuous: '10s' })).toEqual({ dir: 'b', continuousMs: 10_000 })
  expect(() => read({ backupDir: 'b', backupContinuous: '10' })).toThrow('--backup-continuous: expected an interval')
  expect(read({ backupDir: 'b', backupFetchCommand: 'c', backupKeyFile: 'k' })).toEqual({
    dir: 'b',
    fetchCommand: 'c',
    keyFile: 'k',
  })
  expect(read({ backupDir: 'b', backupMustExist: true })).toEqual({ dir: 'b', mustExist: true })
  expect(() => read({ backupKeep: '3' })).toThrow('--backup-keep: scheduled backups need --backup-dir')
})
