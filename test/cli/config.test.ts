import { afterEach, beforeEach, expect, test } from 'vitest'
import { callWordsOf } from '../../src/cli/service-shorthand.ts'
import { wantedKey } from '../../src/platform/runner/codec.ts'
import { effectOf } from '../../src/cli/command-effect.ts'
import { openNode, type Node } from '../../src/node/index.ts'
import { actions, root } from './command-tree.ts'
import { nodeStatus, runInHarness } from './harness.ts'

let node: Node
beforeEach(async () => {
  node = await openNode({ initialSettings: { quotaBytes: 4096 }, sizes: { logSegmentBytes: 1 << 20 } })
  await node.ready()
})
afterEach(() => node.close())

const run = (line: string, terminal = false) =>
  runInHarness(line.split(' '), { node, admin: node.admin, terminal, environment: { NITROSTATE_ENDPOINTS: 'a:1' } })

test('config cluster shows each setting, with the usage beside the quotas', async () => {
  await node.store.put('k', 'v'.repeat(967))
  expect((await run('config cluster')).out.split('\n')).toEqual([
    'SETTING            VALUE      IN USE',
    'quota-bytes        4K         1K (25%)',
    'quota-keys         unlimited  1',
    'history-revisions  100000     -',
    'history-ms         unlimited  -',
    'history-bytes      256M       0B (0%)',
    'value-bytes        1.5M       -',
    'module-fuel        10000000   -',
    'document-bytes     32M        -',
    'lease-keys         10000      -',
    'transaction-keys   10000      -',
    'previous-bytes     4M         -',
    '',
    'KIND       COUNT  SIZE',
    'keys           1    1K',
    'documents      0    0B',
    'streams        0    0B',
    'leases         0    0B',
    '',
  ])
  for (const line of ['config cluster -o json', '-o json config cluster', 'config cluster get -o jsonl'])
    expect(JSON.parse((await run(line)).out)).toMatchObject({ quotaBytes: 4096, usage: { bytes: 1024, keys: 1 } })
})

test('the kinds of data add up to the usage', async () => {
  await node.streams.append('shop/s', [{ value: 'event' }])
  await node.leases.grant({ ttlMs: 60_000 })
  await (await node.store.doc('d')).change((draft) => draft.text('t').insert(0, 'x')).anchored()
  const { bytes, kinds } = await node.admin.usage()
  expect(Object.values(kinds).map(({ count }) => count)).toEqual([0, 1, 1, 1])
  expect(Object.values(kinds).reduce((sum, kind) => sum + kind.bytes, 0)).toBe(bytes)
})

test('guesses at how a quota is set get a hint', async () => {
  expect(callWordsOf(['quota', 'get'], root)).toMatchObject({ service: 'quota' })
  expect((await run('quota')).err).toContain('nitrostate config cluster')
  expect((await run('server --quota-backend-bytes=2G')).err).toContain('use --quota-bytes')
})

test('values are read as people type them, and unset restores the default', async () => {
  const values = {
    'set quota-bytes 1.5GiB': 1.5 * 2 ** 30,
    'set quotaBytes 2000000000': 2e9,
    'set QUOTA_KEYS 1,000,000': 1e6,
    'set quota-keys 100k': 1e5,
    'set module-fuel 50M': 5e7,
    'set history-bytes 64B': 64,
    'set history-ms 12h': 43_200_000,
    'get history-ms': 43_200_000,
    'set history-bytes unlimited': 0,
    'unset history-bytes': 256 << 20,
  }
  for (const [line, value] of Object.entries(values))
    expect(await run(`config cluster ${line} -o value`), line).toMatchObject({ code: 0, out: `${value}\n` })
})

test('a mistake changes nothing, and its message says what is expected', async () => {
  const before = await node.admin.settings()
  const mistakes = {
    'set qouta-bytes 1G': 'did you mean quota-bytes?',
    'unset quota-backend-bytes': 'did you mean quota-bytes?',
    'get colour': 'known are quota-bytes, quota-keys',
    'set quota-bytes 1,5G': 'takes a size',
    'set quota-bytes 0.1B': 'takes a size',
    'set quota-bytes -1': 'takes a size',
    'set module-fuel unlimited': 'from 1000000 to',
    'set quota-keys 1MB': 'takes a whole number',
    'set quota-bytes none': '"unlimited" lifts the limit, and "config cluster unset"',
    'set history-ms 24': 'needs a unit',
    'set history-ms 3600': 'needs a unit',
    'set history-bytes 64': 'needs a unit',
    'set value-bytes 1': 'needs a unit',
    'set history-ms 1G': 'takes a time',
    'set value-bytes 1G': 'from 1B to 1.5M',
    'set document-bytes 500K': 'document-bytes takes a size from 1M to 128M, not "500K"',
    'set document-bytes unlimited': 'from 1M to 128M',
    'set document-bytes 64': 'needs a unit: document-bytes takes a size from 1M to 128M',
    'unst quota-bytes': 'Did you mean unset?',
  }
  for (const [line, text] of Object.entries(mistakes))
    expect(await run(`config cluster ${line}`), line).toMatchObject({ code: 2, err: expect.stringContaining(text) })
  expect(await node.admin.settings()).toEqual(before)
})

test('a full quota is pointed out by set and status, and a put exits with 7 and names the remedy', async () => {
  await node.store.put('a', '1')
  expect((await run('config cluster set quota-keys 1')).err).toContain('new data is refused')
  const { code, err } = await run('put b 2')
  expect(code).toBe(7)
  expect(err).toMatch(/^error: NoSpace: .*\nhint: .*"nitrostate config cluster set quota-keys"\n$/)
  expect((await run('status')).err).toContain('The state uses 100% of quota-keys: 1 of 1. New data is refused')
})

test('a service with the name config is still called by that name', () => {
  expect(callWordsOf(['config', 'get', '--path', 'a'], root)).toMatchObject({ service: 'config', endpoint: 'get' })
  expect(callWordsOf(['config', '--path', 'a'], root)).toMatchObject({ service: 'config' })
  expect(callWordsOf(['call', 'config', 'cluster'], root)).toMatchObject({ endpoint: 'cluster' })
})

test('such a service comes before the command, unless a verb of the command follows', async () => {
  await node.store.put(wantedKey({ namespace: 'default', name: 'config' }), '{}')
  for (const line of ['config', 'config help', 'config cluster']) {
    const [short, explicit] = [await run(line), await run(`call ${line}`)]
    expect([short.code, short.out]).toEqual([explicit.code, explicit.out])
    expect(short.err).toContain(explicit.err)
  }
  expect((await run('config cluster get quota-bytes -o value')).out).toBe('4096\n')
})

test('without such a service, config set names the commands that may be meant', async () => {
  expect((await run('config set quota-bytes 1G')).err).toMatch(
    /"nitrostate config cluster get".*"nitrostate service config"/,
  )
})

test('set and unset say which environment they change', () => {
  const mutating = [...actions].filter(
    ([path, command]) => path.startsWith('config') && effectOf(command) === 'changes',
  )
  expect(mutating.map(([path]) => path)).toEqual(['config cluster set', 'config cluster unset'])
})

test('status adds its table of resources on a terminal, and keeps one line per node for scripts', async () => {
  expect((await run('status')).out).toMatch(/^ENDPOINT .* UPTIME\n.*\n$/)
  expect((await run('status', true)).out).toMatch(/UPTIME\n.*\n\nNAME +STATE .* LAG\n.*\n$/)
})

test('status --resources shows what each member reports, and takes shortages from the newest state', async () => {
  const size = { bytes: 1 << 20, keys: 3, historyBytes: 2048, quotaBytes: 4 << 20, quotaKeys: 0, reachedQuotas: [] }
  const short = (member: string) => [{ member, memberId: 1, resource: 'disk', blocksGrowth: true } as const]
  const statuses = [
    nodeStatus({
      appliedIndex: 3,
      lagEntries: 7,
      ready: false,
      waiting: 'catching up',
      space: { ...size, shortages: short('n1') },
    }),
    nodeStatus({
      name: 'n2',
      space: { ...size, shortages: short('n2') },
      disk: { freeBytes: 5 << 20, totalBytes: 1 << 30 },
      memory: { heapUsedBytes: 64 << 20, heapLimitBytes: 512 << 20, usedBytes: 128 << 20, limitBytes: 1 << 30 },
      pendingWriteMs: 4200,
      lagEntries: 0,
    }),
    nodeStatus({ name: 'old' }),
  ]
  const admin = { status: async () => statuses.shift()! }
  const { out, err } = await runInHarness(['status', '--resources'], { admin })
  expect(out.split('\n')).toEqual([
    'NAME  STATE  HISTORY  DISK FREE  HEAP      MEMORY   PENDING WRITE  LAG',
    'n1    1M/4M  2K       -          -         -        -                7',
    'n2    1M/4M  2K       5M/1G      64M/512M  128M/1G  4s               0',
    'old   -      -        -          -         -        -                -',
    '',
  ])
  expect(err.split('\n')).toEqual([
    'The state uses 25% of quota-bytes: 1M of 4M.',
    'n2 is short of disk space, so the cluster takes no new data. Delete data, or give the member more.',
    'n1 is not ready: catching up',
    'n2 has waited 4s for a write to its disk.',
    '',
  ])
})
