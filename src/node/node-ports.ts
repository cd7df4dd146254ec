/** Builds a node's dependencies from its options: clock, files, database, transport, encryption and worker threads. */
import {
  NitroError,
  messageOf,
  readOrigin,
  silentMetrics,
  standardErrorLogger,
  systemClock,
  systemRandom,
  systemScheduler,
  systemWasm,
} from '../../base/index.ts'
import { flagsUpTo, wasmFlag } from '../../execution/index.ts'
import { resolveHost, wsTransport } from '../../net/node.ts'
import { nodeCertificates } from '../identity/index.ts'
import { checkNoUnusedData } from '../replica/index.ts'
import type { CodeLoaders, Interrupter, ReplicaPorts } from '../replica/index.ts'
import {
  MemoryFiles,
  MemoryKvFactory,
  buildFolderOf,
  isInRelease,
  levelFactory,
  nodeCrypto,
  nodeFiles,
  otherOwnerOf,
  readIdentity,
} from '../disk/index.ts'
import { guardedLogger } from '../waiting/index.ts'
import { threadFolding } from './folding/thread.ts'
import { LazyInterrupter, processInterrupter, withOutputRepair } from './containment/index.ts'
import { guardedHandlers, guardedNodeMetrics, guardedPrint } from './guarded-callbacks.ts'
import type { NodeOptions } from './options.ts'
import { processMemory } from './process-memory.ts'
import { threadSharing } from './sharing-thread.ts'
import { NodeEncryption } from './trust/encryption.ts'
import { OperatorCertificates } from './trust/operator-certificates.ts'

/** How a node with these options encrypts. */
export function encryptionOf(options: NodeOptions, operator?: OperatorCertificates): NodeEncryption {
  const { listen, insecure = false, invite, ports } = options
  const tls = options.discover === undefined ? options.tls : 'on'
  const clock = ports?.clock ?? systemClock
  // With a custom transport, TLS is off unless the caller sets `tls`.
  const mode = tls ?? (ports?.transport === undefined ? undefined : 'off')
  const wallMs = (): number => clock.wallMs()
  const isInvited = invite !== undefined
  const certificates = ports?.certificates ?? nodeCertificates
  const isBft = options.consensus === 'bft'
  const canEncrypt = ports?.transport === undefined || ports.transport.encrypted !== undefined
  return new NodeEncryption({
    mode,
    listen,
    insecure,
    isInvited,
    isBft,
    canEncrypt,
    wallMs,
    certificates,
    operator,
    certByAddress: options.certByAddress,
  })
}

/** Returns the certificates that the operator supplies as files, or undefined if none are configured. */
export function operatorOf(options: NodeOptions): OperatorCertificates | undefined {
  const { certFile, keyFile, trustedCaFile, logger, ports = {} } = options
  if (certFile === undefined && trustedCaFile === undefined) return undefined
  const { clock = systemClock, scheduler = systemScheduler } = ports
  return new OperatorCertificates({
    certFile,
    keyFile,
    trustedCaFile,
    scheduler,
    wallMs: () => clock.wallMs(),
    // Even an in-memory node reads these from the real file system, where the operator has put them.
    files: ports.files ?? nodeFiles,
    logger: guardedLogger(logger ?? ports.logger ?? standardErrorLogger),
  })
}

/** The ports of a node: those that are given, else those of the system, or of memory. */
export function portsOf(options: NodeOptions, encryption: NodeEncryption): ReplicaPorts & CodeLoaders {
  const scheduler = options.ports?.scheduler ?? systemScheduler
  const clock = options.ports?.clock ?? systemClock
  const memory = options.dataDir === undefined
  const given = options.ports ?? {}
  const { insecure } = options
  const logger = guardedLogger(options.logger ?? given.logger ?? standardErrorLogger)
  const allowOrigins = new Set(options.allowOrigin?.map((one) => readOrigin(one)))
  const taken = { ...guardedHandlers(options, logger), allowOrigins, linksPages: true, takesProvisionalLinks: true }
  const memoryFiles = new MemoryFiles({ mayCrash: false })
  const metrics = guardedNodeMetrics(options.metrics ?? given.metrics ?? silentMetrics)
  const connectionRefused = (): void => metrics.add('nitrostate_server_connections_refused_total')
  return {
    clock,
    scheduler,
    random: given.random ?? systemRandom,
    files: given.files ?? (memory ? memoryFiles : nodeFiles),
    kv: given.kv ?? (memory ? new MemoryKvFactory(memoryFiles) : levelFactory),
    crypto: given.crypto ?? nodeCrypto,
    transport:
      given.transport?.encrypted?.(encryption) ??
      given.transport ??
      wsTransport({ scheduler, clock, insecure, encryption, logger, connectionRefused, ...taken }),
    resolve: given.resolve ?? resolveHost,
    logger,
    metrics,
    memory: given.memory ?? (scheduler === systemScheduler ? processMemory() : undefined),
    mustEncrypt: () => encryption.accepts() === 'never',
    plainRefused: () => encryption.plainRefused(),
    hooks: given.hooks,
    observer: given.observer,
    secrets: given.secrets,
    keys: given.keys,
    signatures: given.signatures,
    certificates: given.certificates,
    folding: given.folding ?? threadFolding({ scheduler, logger }),
    sharing: given.sharing ?? (async () => threadSharing({ scheduler, logger })),
    wasm: given.wasm,
    loadSimplex: given.loadSimplex,
    loadModules: given.loadModules,
    interrupter: interrupterOf(options),
    includedPrograms: given.includedPrograms,
    print: guardedPrint(options.print ?? given.print),
  }
}

export function interrupterOf({ callTimeoutMs, ports = {}, programs = [] }: NodeOptions): ReplicaPorts['interrupter'] {
  const { interrupter, scheduler = systemScheduler } = ports
  if (callTimeoutMs === 0 || (interrupter === undefined && scheduler !== systemScheduler)) return undefined
  const create = (): Interrupter => interrupter ?? withOutputRepair(processInterrupter())
  return programs.every((program) => program?.isDeployed === true) ? new LazyInterrupter(create) : create()
}

/**
 * Returns the flags (feature gates) that a node offers. The flag for deployed programs is omitted if WebAssembly is
 * unwanted, missing or cannot reserve address space for a memory.
 */
export function flagsOf(options: NodeOptions, { logger, wasm = systemWasm() }: ReplicaPorts): readonly number[] {
  const flags = flagsUpTo(options.ports?.lastFlag ?? options.flagsUpTo, options.consensus)
  if (options.webAssembly === false) return flags.filter((flag) => flag !== wasmFlag)
  if (!flags.includes(wasmFlag) || (wasm !== undefined && proven.has(wasm))) return flags
  try {
    if (wasm === undefined) throw new Error('this process has no WebAssembly')
    new wasm.Memory({ initial: 0, maximum: 1 })
    proven.add(wasm)
    return flags
  } catch (error) {
    logger.warn(
      { reason: messageOf(error) },
      `this node can't run deployed programs, and does not offer flag ${wasmFlag}`,
    )
    return flags.filter((flag) => flag !== wasmFlag)
  }
}
const proven = new WeakSet<object>()

/** Checks a node whose data directory does not belong to a member yet. Throws `InvalidArgument`. */
export async function checkFounding(
  options: NodeOptions,
  encryption: NodeEncryption,
  files: ReplicaPorts['files'],
): Promise<void> {
  await checkSharedSecret(options, encryption, files)
  await checkOutsideReleases(options, files)
  await checkOutsideBuilds(options, files)
  await checkNotBesideData(options, files)
}

/** A replica with `discover` makes this check later, when it knows that it has no cluster to join. */
async function checkNotBesideData(
  { dataDir, discover, invite, join = [], name = 'node' }: NodeOptions,
  files: ReplicaPorts['files'],
): Promise<void> {
  if (dataDir === undefined || discover !== undefined || invite !== undefined || join.length > 0) return
  // The other founders may have formed the cluster with a list that this node has stored.
  const isBound = await readIdentity(files, dataDir).then(
    (identity) => identity?.stage === 'member' || (identity?.bootstrap?.length ?? 0) > 1,
    () => true,
  )
  if (!isBound) await checkNoUnusedData(files, dataDir, name)
}

/** Members that bootstrap a cluster together over TLS must share a secret, or an attacker could pose as one of them. */
async function checkSharedSecret(
  { consensus, peers = {}, foundingSecret, dataDir }: NodeOptions,
  encryption: NodeEncryption,
  files: ReplicaPorts['files'],
): Promise<void> {
  if (!encryption.beginsEncrypted || Object.keys(peers).length < 2 || foundingSecret !== undefined) return
  if (dataDir !== undefined && (await isFounded(files, dataDir))) return
  const message =
    'members that found a cluster together over TLS need the same foundingSecret (--founding-secret FILE); or start one ' +
    `member alone and let the others in with ${consensus === 'bft' ? "the operator's key" : 'invites'}. ` +
    'A member that has lost its directory is replaced instead, and starts without peers (--peers)'
  throw new NitroError('InvalidArgument', message)
}

/**
 * A runner gives each release a new folder, and deletes the old ones, so a node must not begin to store its data there.
 * A replica with `discover` may, because its successor gets the data from the cluster.
 */
async function checkOutsideReleases({ dataDir, discover }: NodeOptions, files: ReplicaPorts['files']): Promise<void> {
  if (files !== nodeFiles || dataDir === undefined || discover !== undefined) return
  if (!(await isInRelease(dataDir)) || (await isFounded(files, dataDir))) return
  const message =
    `dataDir "${dataDir}" is in the folder of this release, so the next release would start without its data: ` +
    "use connect() to keep the data in the runner's cluster, or give dataDir an absolute path outside the release, " +
    'and deploy with --single and --on for the host that has that path'
  throw new NitroError('InvalidArgument', message)
}

/** A build empties its folder while the node runs, and on one machine for all replicas at once. Data that is there opens, so that it can be moved. */
async function checkOutsideBuilds({ dataDir }: NodeOptions, files: ReplicaPorts['files']): Promise<void> {
  if (files !== nodeFiles || dataDir === undefined) return
  const folder = await buildFolderOf(dataDir)
  if (folder === undefined) return
  // Replicas on one machine keep their files in folders that are named after their ports.
  if ((await files.list(dataDir)).some((name) => /^(?:identity|log|\d+)$/.test(name))) return
  const message = `dataDir "${dataDir}" lies in ${folder}, which the next build empties: give an absolute path outside that folder`
  throw new NitroError('InvalidArgument', message, { details: { option: 'dataDir' } })
}

/**
 * Whether a data directory belongs to a member. An unreadable one counts as such, so that opening it reports the real
 * error.
 */
function isFounded(files: ReplicaPorts['files'], dataDir: string): Promise<boolean> {
  return readIdentity(files, dataDir).then(
    (identity) => identity?.stage === 'member',
    () => true,
  )
}

/** A node makes files for as long as it runs, and those of root would keep the directory's owner from starting it later. */
export async function warnOfRoot({ dataDir }: NodeOptions, logger: ReplicaPorts['logger']): Promise<void> {
  const owner = dataDir === undefined ? undefined : await otherOwnerOf(dataDir)
  if (owner === undefined) return
  logger.warn(
    { dataDir, uid: owner.uid },
    'this node runs as root in the directory of another user; before that user starts it, give the files back with "chown -R"',
  )
}
