/**
 * Checks which folders may import which. The compiler sees the package as one project, so this list of direct imports keeps the layers apart.
 */
import { dirname, join, normalize, relative } from 'node:path'
import { build } from 'esbuild'
import type { Metafile } from 'esbuild'
import { describe, expect, test } from 'vitest'
import { buildPage } from '../bench/budgets/web-page.ts'
import { exportedSources } from '../scripts/entries.ts'
import type { Source } from './sources.ts'
import { at, lineAt, readSource, root, typescript } from './sources.ts'

/** Folder: what its files may import. `types:` marks folders of which only types, or the codec entry, may be taken. */
const allowed: Readonly<Record<string, string>> = {
  base: '@noble/hashes',
  consensus: 'base',
  crdt: 'base',
  execution: 'base crdt',
  net: 'base ws node:',
  'net/http2': 'base node:net types:node:stream',
  'net/gossip': 'base',
  'src/waiting': 'base',
  'src/tracing': 'base',
  'src/text': 'base @exodus/bytes/encoding-lite.js strip-json-comments',
  'src/release': 'base node:module node:worker_threads',
  'src/api': 'base types:crdt types:execution',
  'src/documents': 'base src/waiting crdt net/gossip src/api types:execution node:worker_threads',
  'src/channels': 'base src/waiting types:net/gossip types:src/api',
  'src/draws': 'base @noble/curves @noble/hashes node:os node:worker_threads',
  'src/proofs': 'base consensus types:execution @noble/curves/ed25519.js',
  'src/wire': 'base types:src/waiting src/proofs src/api net types:consensus types:execution msgpackr',
  'src/store': 'base src/waiting src/tracing src/api src/documents src/sync types:execution',
  'src/sync': 'base src/waiting src/tracing src/api types:execution croner',
  'src/messages': 'base src/waiting src/tracing src/api src/store types:execution node:util',
  'src/queues': 'base src/waiting src/api src/store src/messages types:execution',
  'src/integrations': 'base types:src/api types:src/channels src/store src/waiting types:execution',
  'src/client':
    'base src/waiting net types:net/gossip src/api src/channels src/documents src/wire src/store src/sync src/queues src/disk src/proofs types:execution ' +
    // With `verify`, in Node: the fast check of receipts, and the validation of a module that is deployed.
    'node:crypto execution ' +
    // With `verify`: the keys of invites, and the hashes of passwords.
    '@noble/curves/nist.js @noble/hashes/scrypt.js',
  'src/disk':
    'base src/waiting consensus execution src/text types:src/documents age-encryption classic-level @noble/hashes node:',
  'src/bullmq/program': 'base execution',
  // The installed version of BullMQ is read without loading it, and a worker is listed with its host.
  'src/bullmq':
    'base src/waiting types:execution types:src/api src/store types:src/bullmq/program types:bullmq node:events node:module node:os',
  'src/replica':
    'base src/waiting consensus crdt execution net net/gossip src/api src/wire src/disk src/proofs src/bullmq/program',
  'src/identity': 'base src/text node: @peculiar/asn1-schema @peculiar/asn1-x509 jose',
  'src/node':
    'base src/waiting src/text src/release src/identity consensus execution net src/api src/channels src/wire src/documents src/store src/sync src/queues src/disk src/replica src/proofs ' +
    // This tells which errors of the process stem from a program.
    'node:async_hooks ' +
    // The last two stand in the program that runs a thread from sources.
    'net/gossip types:node:http node:worker_threads node:module node:url ' +
    // A shutdown closes the application's servers.
    'node:net types:node:http2 node:diagnostics_channel ' +
    // The adapter of the port that interrupts methods.
    'node:inspector ' +
    // The passwords of users who came from etcd.
    'bcryptjs ' +
    // The adapter that runs the command which ships a backup.
    'node:child_process node:path ' +
    // The socket of a node without a port.
    'node:events node:timers ' +
    // The adapter of the port for memory.
    'node:fs node:os node:v8 node:vm',
  'src/next': 'base src/waiting types:execution types:src/api src/store src/integrations src/node node:',
  'src/monitoring': 'base types:src/api types:src/node prom-client types:node:http',
  'net/grpc': 'base net/http2 types:node:stream',
  'src/platform/gateway/etcd':
    'base src/waiting types:execution net types:net/http2 src/api src/store net/grpc protobufjs node:',
  // The option `dataDir` loads the code that reads a member's keys.
  'src/client/environment': 'base src/waiting types:execution src/api src/identity src/client src/node',
  'src/nestjs':
    'base src/waiting types:execution types:src/client src/client/environment src/node src/bullmq types:@nestjs/common @nestjs/core bullmq',
  'src/platform/mesh': 'base src/waiting net net/gossip src/api types:src/client src/client/environment src/identity',
  'src/platform/service':
    'base src/waiting types:execution net net/http2 src/api src/store src/sync src/client src/node src/client/environment net/grpc ' +
    'src/channels src/messages src/queues src/tracing src/text @exodus/bytes/encoding.js dns-packet smol-toml yaml protobufjs node: ' +
    // Optional peers, which `importPackage` loads.
    '@nats-io/transport-node pg',
  'src/platform/runner':
    'base src/waiting net src/api src/store src/sync src/client src/client/environment src/platform/service src/text ignore yaml node:',
  'src/platform/gateway/http':
    'base src/waiting net src/api src/store src/client src/platform/service src/platform/runner net/grpc types:net/http2 prom-client node:',
  'src/platform/gateway/yjs':
    'base src/waiting types:execution net src/api types:src/client src/platform/gateway/http ws yjs node:',
  'src/platform/dashboard':
    'base src/waiting net crdt types:execution src/api src/store src/sync src/client src/bullmq/program src/platform/service src/platform/runner src/platform/gateway/yjs diff preact',
  'src/server':
    'base src/waiting execution net net/http2 net/grpc src/api src/identity src/wire src/store src/disk src/replica src/node src/platform/gateway/etcd ' +
    'src/monitoring src/text pino picocolors ws node:',
  'src/testing':
    'base crdt consensus execution net src/api src/identity src/wire src/documents src/store src/sync src/client src/disk ' +
    'src/proofs src/replica src/node src/server src/platform/service src/platform/runner src/platform/mesh',
  'src/cli':
    'base src/waiting execution net src/api src/identity src/wire src/documents src/store src/sync src/client src/disk ' +
    'src/proofs src/replica src/node src/client/environment src/server src/platform/service src/platform/runner src/platform/gateway/http src/testing ' +
    'src/platform/mesh src/platform/gateway/etcd src/platform/gateway/yjs yjs ' +
    'src/monitoring src/text commander picocolors string-width node:',
  src: 'base src/api src/store src/sync types:src/messages src/queues src/client src/node src/client/environment execution',
  examples:
    'nitrostate node: vitest fastify esbuild react react-dom zod express express-session express-rate-limit keyv pino bullmq ioredis',
  // The API reference is read by the compiler, and its signatures are wrapped by the formatter.
  scripts: 'esbuild rolldown rolldown/utils oxfmt typescript/ast typescript/sync node:',
}

/** Folders that see everything. */
const seesAll = new Set(['test', 'bench', 'vitest.config.ts'])

/** What other folders may name: the index, and the entry that is safe in a client. */
const publicFiles = new Set(['index.ts', 'codec.ts'])

/** Further files that other folders may import: entries for one platform, code that is loaded on demand, and lists that users do not get. */
const furtherEntries = new Set([
  'consensus/simplex/codec.ts',
  'consensus/simplex/index.ts',
  'consensus/simplex/types.ts',
  'crdt/internal.ts',
  'execution/format/counter-codec.ts',
  'execution/format/document-codec.ts',
  'execution/format/document-parts-codec.ts',
  'execution/format/document-sizes-codec.ts',
  'execution/format/draw-codec.ts',
  'execution/format/etcd-lease-codec.ts',
  'execution/format/module-codec.ts',
  'execution/format/queue-codec.ts',
  'execution/format/stream-query-codec.ts',
  'execution/format/sync-codec.ts',
  'execution/format/txn-codec.ts',
  'execution/format/update-codec.ts',
  'execution/machine/digest.ts',
  'execution/machine/foreign-state.ts',
  'execution/wasm/index.ts',
  'net/gossip/rooms.ts',
  'net/gossip/values.ts',
  'net/link/name-resolver.ts',
  'net/node.ts',
  'net/sockets/drain.ts',
  'net/sockets/node-http.ts',
  'net/sockets/ws-requests.ts',
  'net/sockets/system-names.ts',
  'net/sockets/ws-proxy.ts',
  'net/sockets/ws-requests.ts',
  'src/bullmq/factory.ts',
  'src/client/login/certify.ts',
  'src/client/members.ts',
  'src/client/rotation.ts',
  'src/client/shared/shared-client.ts',
  'src/client/verify/node.ts',
  'src/client/web.ts',
  'src/documents/browser/index.ts',
  'src/documents/offline/memory.ts',
  'src/documents/fold-task.ts',
  'src/documents/observe.ts',
  'src/integrations/cache.ts',
  'src/platform/gateway/etcd/copy/copy.ts',
  'src/platform/gateway/http/listening.ts',
  'src/platform/gateway/yjs/values.ts',
  'src/node/shutdown/process.ts',
  'src/node/shutdown/shutdown.ts',
  'src/node/task-thread.ts',
  'src/node/trust/operator-certificates.ts',
  'src/proofs/member-history.ts',
  'src/proofs/portable.ts',
  'src/proofs/verify-receipt.ts',
  'src/replica/modules/index.ts',
  'src/replica/simplex/index.ts',
  'src/platform/runner/client.ts',
  'src/platform/runner/deploy/index.ts',
  'src/platform/runner/prepare/standalone.ts',
  'src/platform/runner/sources/index.ts',
  'src/server/daemon.ts',
  'src/server/logger.ts',
  'src/monitoring/internal.ts',
  'src/platform/service/gateway.ts',
  'src/platform/service/tools.ts',
  'src/disk/device.ts',
  'src/store/deployments.ts',
  'src/store/updates.ts',
  'src/sync/cron.ts',
  'src/text/decoder.ts',
  'src/text/json-settings.ts',
])

/** Folders within a folder, lowest first: a file imports from its own folder or a lower one. Files beside these folders see all of them. */
const subfolderOrder: Readonly<Record<string, string>> = {
  net: 'link session memory web sockets',
  execution:
    'format fuel keys leases sessions signed sync documents streams space queues draws auth trust user-programs modules wasm programs dispatch machine',
  'src/replica':
    'ports members data commands health snapshots methods part replay scrub divergence interruptions cosigning read-leases raft simplex watch documents draws modules space voters upgrade group discovery recovery',
  'src/platform/runner': 'state plan deploy sources host relay prepare system',
  'src/platform/dashboard': 'components session data access services streams queues records overview frame',
  'src/platform/gateway/http': 'catalog limits sites dashboard',
  'src/platform/gateway/etcd': 'schema rpc json node services copy',
}

interface Import {
  readonly place: string
  readonly from: string
  readonly target: string
  readonly typesOnly: boolean
}

/** The innermost folder around a file that has a row in `allowed`. A new folder in `src` needs a row of its own. */
function folderOf(path: string): string {
  for (let folder = dirname(path); folder.includes('/'); folder = dirname(folder)) {
    if (folder in allowed || dirname(folder) === 'src') return folder
  }
  return path.split('/')[0] ?? ''
}

function importsOf(source: Source): Import[] {
  const statement =
    /^\s*(?:import|export)\b(\s+type\b)?(?:[^'"`;()=]*?\bfrom)?\s*['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]/gm
  // The code that a template writes is text here.
  const code = source.path.startsWith('src/cli/templates/')
    ? source.text.replaceAll(/`\\\n[^]*?(?<!\\)`\n/g, (text) => text.replaceAll(/./g, ' '))
    : source.text
  return [...code.matchAll(statement)].map((match) => ({
    place: at(source, lineAt(source.text, match.index + match[0].search(/\S/))),
    from: source.path,
    target: match[2] ?? match[3] ?? '',
    typesOnly: match[1] !== undefined,
  }))
}

/** Whether a grant is of this package or one of its subpaths; `node:` is of all modules of Node. */
function covers(grant: string, target: string, typesOnly: boolean): boolean {
  if (grant.startsWith('types:')) return typesOnly && target === grant.slice('types:'.length)
  return target === grant || target.startsWith(grant.endsWith(':') ? grant : `${grant}/`)
}

/** The code that depends on Node's internals has one entry, even for the rest of `src/node`. */
const containment = 'src/node/containment/'

function skipsEntry(from: string, path: string): boolean {
  return path.startsWith(containment) && !from.startsWith(containment) && path !== `${containment}index.ts`
}

/** What is wrong with an import, or undefined. */
function objection({ from, target, typesOnly }: Import): string | undefined {
  const folder = folderOf(from)
  const grants = (allowed[folder] ?? '').split(' ')
  if (!target.startsWith('.')) {
    if (seesAll.has(folder) || grants.some((grant) => covers(grant, target, typesOnly))) return undefined
    return `${folder} may not use ${target}; put it behind a port, or add it to the list in test/imports.test.ts with a reason`
  }
  const path = normalize(join(dirname(from), target)).replaceAll('\\', '/')
  if (path.startsWith('dist/')) return 'import sources, never dist'
  if (!/\.tsx?$/.test(path)) return 'write the file ending: .ts'
  const other = folderOf(path)
  if (other === folder && skipsEntry(from, path)) return `import from ${containment}index.ts`
  if (other === folder) return upward(folder, from, path)
  // Tests and benchmarks look inside; examples see what users see.
  const inside = seesAll.has(folder)
  if (!inside && !publicFiles.has(path.slice(other.length + 1)) && !furtherEntries.has(path))
    return `import from ${other}/index.ts: only what it lists is for other folders`
  if (seesAll.has(folder) || grants.includes(other)) return undefined
  if (!grants.includes(`types:${other}`))
    return `${folder} may not import ${other}, see the layers in docs/ARCHITECTURE.md`
  if (typesOnly || path.endsWith('codec.ts')) return undefined
  return `${folder} may take types of ${other} only: write "import type", or import its codec.ts`
}

/** What is wrong with an import within a folder whose subfolders have an order. */
function upward(folder: string, from: string, path: string): string | undefined {
  const order = subfolderOrder[folder]?.split(' ') ?? []
  const subfolderOf = (file: string): string =>
    file
      .slice(folder.length + 1)
      .split('/')
      .slice(0, -1)
      .join('/')
  const [own, other] = [subfolderOf(from), subfolderOf(path)]
  if (order.length === 0 || own === '') return undefined
  if (!order.includes(own)) return `add ${folder}/${own} to subfolderOrder in test/imports.test.ts`
  if (order.includes(other) && order.indexOf(other) <= order.indexOf(own)) return undefined
  return `${folder}/${own} may not import from ${folder}/${other}: a file imports from its own folder or a lower one`
}

describe('imports', () => {
  test('every folder imports only what stands below it, and only through public lists', () => {
    const imports = typescript().flatMap(importsOf)
    expect(imports.length).toBeGreaterThan(100)
    expect(imports.flatMap((one) => objection(one)?.replace(/^/, `${one.place} `) ?? [])).toEqual([])
  })

  test('every folder with code has a row in the list', () => {
    const folders = new Set(typescript().map(({ path }) => folderOf(path)))
    expect([...folders].filter((folder) => !(folder in allowed) && !seesAll.has(folder))).toEqual([])
  })

  test('wrong imports are refused', () => {
    const refused = (from: string, target: string, typesOnly = false): boolean =>
      objection({ place: '', from, target, typesOnly }) !== undefined
    expect(refused('net/link/inbox.ts', '../sockets/ws.ts')).toBe(true)
    expect(refused('net/node.ts', '../consensus/index.ts')).toBe(true)
    expect(refused('net/node.ts', '../base/errors.ts')).toBe(true)
    expect(refused('net/node.ts', '../dist/base/index.js')).toBe(true)
    expect(refused('execution/machine/machine.ts', 'node:fs')).toBe(true)
    expect(refused('src/client/client.ts', 'nitrostate/consensus')).toBe(true)
    expect(refused('src/api/store.ts', '../../execution/index.ts')).toBe(true)
    expect(refused('src/api/store.ts', '../../execution/index.ts', true)).toBe(false)
    expect(refused('src/wire/frames.ts', '../../execution/codec.ts')).toBe(false)
    expect(refused('src/node/node.ts', '../replica/index.ts')).toBe(false)
    expect(refused('src/node/node.ts', './containment/index.ts')).toBe(false)
    expect(refused('src/node/node.ts', './containment/guards/rules.ts')).toBe(true)
    expect(refused('execution/keys/state.ts', '../format/limits.ts')).toBe(false)
    expect(refused('execution/keys/state.ts', '../leases/leases.ts')).toBe(true)
    expect(refused('execution/keys/state.ts', '../index.ts')).toBe(true)
    expect(refused('base/hash.ts', '@noble/hashes/sha2.js')).toBe(false)
  })

  test('only src/draws may import the package of curves, and no other folder loads src/draws', () => {
    const takers = (target: (folder: string) => string): string[] =>
      Object.keys(allowed).filter(
        (folder) =>
          objection({ place: '', from: `${folder}/a.ts`, target: target(folder), typesOnly: false }) === undefined,
      )
    expect(takers(() => '@noble/curves/bls12-381.js')).toEqual(['src/draws'])
    expect(takers((folder) => `./${relative(folder, 'src/draws/index.ts')}`)).toEqual(['src/draws'])
  })
})

/** The imports of one source of the package by another. */
function links(): (Import & { readonly to: string })[] {
  return typescript()
    .filter(({ path }) => /^(?:base|consensus|crdt|execution|net|src)\//.test(path))
    .flatMap(importsOf)
    .filter(({ target }) => target.startsWith('.'))
    .map((one) => ({ ...one, to: join(dirname(one.from), one.target) }))
}

describe('the entry points of the package', () => {
  const [inNode, inBrowsers] = (['node', 'browser'] as const).map((platform) => exportedSources(root, platform))
  const entries = new Set([inNode, inBrowsers].flatMap(Object.values).map(normalize))

  /** Whether `to` is the entry point for browsers that belongs to the entry point `from` for Node. */
  const isBrowserEntryOf = (from: string, to: string): boolean =>
    Object.keys(inBrowsers).some((name) => normalize(inNode[name]) === from && normalize(inBrowsers[name]) === to)

  test('each lists its names, so that a new export of another file does not become public', () => {
    const wrong = [...entries]
      .map(readSource)
      .flatMap((source) =>
        [...source.text.matchAll(/^export (?:type )?\*.* from '(.+)'/gm)]
          .filter(([, target]) => !isBrowserEntryOf(source.path, join(dirname(source.path), target)))
          .map(
            ({ index }) => `${at(source, lineAt(source.text, index))} list the names that users need instead of "*"`,
          ),
      )
    expect(entries).toContain('execution/public.ts')
    expect(wrong).toEqual([])
  })

  test('no source imports one, so that no name becomes public because another folder needs it', () => {
    const wrong = links().filter(({ from, to }) => entries.has(to) && !isBrowserEntryOf(from, to))
    const advice = "is for users: import the folder's index.ts, and if that is the entry point, give users a public.ts"
    expect(wrong.map(({ place, to }) => `${place} ${to} ${advice}`)).toEqual([])
  })
})

describe('the engine and the platform', () => {
  const platform = /^src\/platform\//
  /** The programs that use both. */
  const programs = /^src\/(?:server|cli|testing)\//
  const insides = /^(?:consensus|execution|src\/(?:wire|disk|replica|node))\//

  test('the engine imports nothing of the platform, not even a type, and neither imports a program that uses both', () => {
    const below = links().filter(({ from }) => !programs.test(from))
    const wrong = below.filter(({ from, to }) => programs.test(to) || (platform.test(to) && !platform.test(from)))
    expect(wrong.map(({ place, to }) => `${place} imports ${to}`)).toEqual([])
    expect(below.some(({ to }) => platform.test(to))).toBe(true)
  })

  test('of the inside of a node, the platform takes only types, codecs and `openNode`', () => {
    const taken = links().filter(
      ({ from, to, typesOnly }) => platform.test(from) && insides.test(to) && !typesOnly && !to.endsWith('codec.ts'),
    )
    expect(taken.map(({ from, to }) => [from, to])).toEqual([['src/platform/service/state.ts', 'src/node/index.ts']])
  })
})

type Outputs = Metafile['outputs']

/** The sources of which something is in an output. */
function heldIn(output: Outputs[string] | undefined): string[] {
  return Object.entries(output?.inputs ?? {}).flatMap(([path, { bytesInOutput }]) => (bytesInOutput > 0 ? [path] : []))
}

/** The files and packages that an entry point imports, without those that it loads on demand. */
async function loadedAtOnce(entry: string): Promise<string[]> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: [entry],
    outdir: 'dist',
    logLevel: 'silent',
    bundle: true,
    write: false,
    metafile: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
  })
  const loaded = new Set([entry])
  for (const path of loaded) {
    for (const one of metafile.inputs[path]?.imports ?? []) if (one.kind === 'import-statement') loaded.add(one.path)
  }
  return [...loaded]
}

describe('the platform of services', () => {
  test('loads a node only when an app opens one, and an adapter only when it is chosen', async () => {
    const loaded = await loadedAtOnce('src/platform/service/public.ts')
    expect(loaded).toContain('src/platform/service/state.ts')
    expect(loaded.filter((path) => /^src\/(?:node|replica|disk)\//.test(path))).toEqual([])
    const optional = /\/(?:consul|etcd|kubernetes|nats|conformance)\/|^(?:pg$|@nats-io\/)/
    expect(loaded.filter((path) => optional.test(path))).toEqual([])
  })
})

test('the command line loads a node only for the commands that need one', async () => {
  const loaded = await loadedAtOnce('src/cli/program.ts')
  expect(loaded).toContain('src/client/index.ts')
  expect(loaded.filter((path) => /^src\/(?:node|replica)\/index/.test(path))).toEqual([])
})

test('a table of ASCII text does not wait for the tables of Unicode', async () => {
  const loaded = await loadedAtOnce('src/cli/table.ts')
  expect(loaded).toContain('picocolors')
  expect(loaded).not.toContain('string-width')
})

describe('the client', () => {
  const entry = 'src/client/public.ts'
  const keys =
    'reserved|sync-key|document-key|read-list|principal|bounds|cut-reads|error-messages|key-secrets|permission|permission-key|layout'
  const shared = String.raw`format/(?:${keys})\.ts$|.*(?:codec|command|entry|result|limits)\.ts$`
  const serverOnly = new RegExp(
    String.raw`^(?:consensus/(?!.*codec\.ts$|simplex/types\.ts$)|execution/(?!${shared})|src/(?:disk|replica|node|server)/)`,
  )
  const serverPackages = new Set(['classic-level', 'pino', 'prom-client', 'commander'])

  test('bundled, it holds no consensus, storage, replica or node', async () => {
    const { metafile } = await build({
      absWorkingDir: root,
      entryPoints: [entry],
      bundle: true,
      write: false,
      metafile: true,
      format: 'esm',
      platform: 'node',
      packages: 'external',
      // Loaded by devices alone, and by the first deploy of a client that verifies.
      external: ['../disk/device.ts', './deploys.ts'],
      outdir: 'dist',
      logLevel: 'silent',
    })
    const output = Object.values(metafile.outputs)[0]
    const held = heldIn(output)
    expect(held.filter((path) => path.startsWith('src/client/'))).not.toEqual([])
    expect(held.filter((path) => serverOnly.test(path))).toEqual([])
    expect(output?.imports.map(({ path }) => path).filter((path) => serverPackages.has(path))).toEqual([])
  })

  test('the code that verifies proofs holds no server code, and needs nothing of Node', async () => {
    const { metafile } = await build({
      absWorkingDir: root,
      entryPoints: ['src/proofs/*.ts'],
      bundle: true,
      write: false,
      metafile: true,
      format: 'esm',
      platform: 'browser',
      outdir: 'dist',
      logLevel: 'silent',
    })
    const held = Object.values(metafile.outputs).flatMap(heldIn)
    expect(held).toContain('src/proofs/epochs.ts')
    expect(held.filter((path) => serverOnly.test(path))).toEqual([])
  })

  test('Ed25519 in JavaScript is loaded only by those who verify', async () => {
    for (const entry of ['src/index.ts', 'src/cli/program.ts']) {
      const loaded = await loadedAtOnce(entry)
      expect(loaded).toContain('src/proofs/index.ts')
      expect(loaded.filter((path) => /^@noble\/curves|^src\/client\/verify\//.test(path))).toEqual([])
    }
  })

  let page: ReturnType<typeof buildPage> | undefined

  test('in a web page it needs no polyfills, and no part of it holds server code', async () => {
    const { outputs } = await (page ??= buildPage(root, exportedSources(root, 'browser')))
    const held = Object.values(outputs).flatMap(heldIn)
    expect(held).toContain('src/client/web-client.ts')
    expect(held.filter((path) => serverOnly.test(path) || /\bws\b/.test(path))).toEqual([])
    expect(held.filter((path) => /^src\/(?:queues|messages)\//.test(path))).toEqual([])
  })

  test('a web page loads documents and the parser of cron expressions when it first uses them', async () => {
    const { outputs, first, withDocument } = await (page ??= buildPage(root, exportedSources(root, 'browser')))
    const heldBy = (paths: readonly string[]): string[] => paths.flatMap((path) => heldIn(outputs[path]))
    expect(heldBy(first).filter((path) => /^(?:crdt|src\/documents)\/|\bcroner\b/.test(path))).toEqual([])
    expect(heldBy(withDocument)).toContain('crdt/doc/doc.ts')
    expect(heldBy(Object.keys(outputs)).join(' ')).toContain('croner')
  })

  test('its tests follow the same sources as users get', () => {
    expect(
      (['node', 'browser'] as const).map((platform) => exportedSources(root, platform)['nitrostate/client']),
    ).toEqual([`./${entry}`, './src/client/public-web.ts'])
  })
})
