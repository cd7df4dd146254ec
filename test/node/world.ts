/** Whole nodes on a memory network under virtual time. */
import { systemWasm } from '../../base/index.ts'
import type { Certificates, Clock, Kv, KvFactory, Secrets, Sharing, Wasm } from '../../base/index.ts'
import { MemoryNetwork } from '../../net/index.ts'
import { connect } from '../../src/client/index.ts'
import type { Client } from '../../src/client/index.ts'
import type { DocumentStorage } from '../../src/documents/index.ts'
import { openNode } from '../../src/node/index.ts'
import type { Node, NodeOptions } from '../../src/node/index.ts'
import type { CodeLoaders, Folding, Memory } from '../../src/replica/index.ts'
import { MemoryFiles, MemoryKvFactory, nodeCrypto } from '../../src/disk/index.ts'
import { VirtualTime, seededRandom } from '../net/schedulers.ts'
import { preloadedCode } from '../../src/testing/ports/preloaded-code.ts'
import { simulatedSecrets } from '../../src/testing/ports/secrets.ts'
import { cachedKeys } from '../support/cached-keys.ts'
import { playingOldRelease } from '../support/old-release.ts'
import { operator } from '../support/operator.ts'
import { consensus } from '../support/protocol.ts'

// Virtual time would run away while other threads compile.
const engine = systemWasm() as Wasm
const compilingAtOnce = Object.create(engine, {
  compile: { value: async (bytes: Uint8Array<ArrayBuffer>) => new engine.Module(bytes) },
}) as Wasm

/** A network, a disk per name, and time that runs by itself until {@link World.stop}. */
export class World {
  readonly time = new VirtualTime()
  readonly network: MemoryNetwork
  readonly disks = new Map<string, MemoryFiles>()
  /** The state database that each node has opened last. */
  readonly databases = new Map<string, Kv>()
  /** The clocks of the nodes that do not go by `time`. */
  readonly clocks = new Map<string, Clock>()
  /** The nodes whose next state read returns a corrupted byte. */
  readonly rotten = new Set<string>()
  /** Runs while a password is being hashed or verified. */
  meanwhile: () => Promise<void> = () => Promise.resolve()
  private readonly secrets: Secrets = {
    ...simulatedSecrets,
    derive: (...args) => this.meanwhile().then(() => simulatedSecrets.derive(...args)),
  }
  /** The default options of nodes. */
  usual: NodeOptions = { consensus }
  /** The port that folds documents. Default: a worker thread, which virtual time does not wait for. */
  folding: Folding | undefined
  /** The port that computes a node's draws. Default: also a worker thread. */
  sharing: ((name: string) => Sharing) | undefined
  /** Default: real certificates, whose code is loaded while virtual time runs on. */
  certificates: Certificates | undefined
  /** The memory of a node's process. Default: it is not watched. */
  memory: ((name: string) => Memory) | undefined
  /** The WebAssembly engine of a node. */
  wasm: (name: string) => Wasm = () => compilingAtOnce
  /** The loaders that nodes use in place of `import()`. */
  code: CodeLoaders = preloadedCode
  private readonly random = seededRandom(5)
  private running = true
  private end: () => void = () => undefined

  /** While nothing else happens, time advances in steps of `beatMs`. */
  constructor(beatMs = 5) {
    this.network = new MemoryNetwork({ scheduler: this.time, clock: this.time, random: this.random })
    const beat = (): void => {
      if (this.running) this.time.after(beatMs, beat)
    }
    beat()
    void this.time.until(new Promise<void>((resolve) => (this.end = resolve)))
  }

  disk(name: string): MemoryFiles {
    let disk = this.disks.get(name)
    if (disk === undefined) this.disks.set(name, (disk = new MemoryFiles()))
    return disk
  }

  private kv(name: string): KvFactory {
    const factory = new MemoryKvFactory(this.disk(name))
    return {
      open: async (path, options) => {
        const kv = await factory.open(path, options)
        const getSync = kv.getSync.bind(kv)
        kv.getSync = (key) => {
          const value = getSync(key)?.slice()
          if (value !== undefined && this.rotten.delete(name))
            value[value.length >> 1] = (value[value.length >> 1] as number) ^ 1
          return value
        }
        this.databases.set(name, kv)
        return kv
      },
    }
  }

  /** Opens a node on its disk, listening at `name:1`. On BFT, it has the tests' operator unless the options say otherwise. */
  open(name: string, options: NodeOptions = {}): Promise<Node> {
    const files = this.disk(name)
    const { sharing } = this
    const ports = {
      ...this.code,
      clock: this.clocks.get(name) ?? this.time,
      scheduler: this.time,
      random: this.random,
      crypto: nodeCrypto,
      files,
      kv: this.kv(name),
      transport: this.network.transport(name),
      secrets: this.secrets,
      keys: cachedKeys,
      certificates: this.certificates,
      wasm: this.wasm(name),
      memory: this.memory?.(name),
      ...(this.folding && { folding: this.folding }),
      ...(sharing && { sharing: () => Promise.resolve(sharing(name)) }),
    }
    const sizes = { logSegmentBytes: 1 << 20 }
    const chosen = { name, dataDir: 'data', listen: `${name}:1`, sizes, ports, ...this.usual, ...options }
    const { dataDir, ...all } = playingOldRelease(chosen)
    // A test passes `dataDir: undefined` for a node in memory.
    const given = dataDir === undefined ? all : { ...all, dataDir }
    return openNode(all.consensus === 'bft' ? { operator, ...given } : given)
  }

  /** Opens nodes that form a cluster, and waits until all are ready. */
  async form(...names: string[]): Promise<Node[]> {
    const peers = Object.fromEntries(names.map((name) => [name, `${name}:1`]))
    const nodes = await Promise.all(names.map((name) => this.open(name, { peers })))
    await Promise.all(nodes.map((node) => node.ready()))
    return nodes
  }

  connect(...names: string[]): Promise<Client> {
    return connect({ endpoints: names.map((name) => `${name}:1`), ports: this.clientPorts })
  }

  get clientPorts() {
    const { time, random } = this
    return { clock: time, scheduler: time, random, transport: this.network.transport('client') }
  }

  /** Connects a client with local document storage. */
  device(name: string, storage: DocumentStorage): Promise<Client> {
    const ports = { ...this.clientPorts, openStorage: () => Promise.resolve(storage) }
    return connect({ endpoints: [`${name}:1`], storage: 'documents', ports })
  }

  async until(isSo: () => boolean): Promise<void> {
    while (!isSo()) await this.pass(20)
  }

  /** Lets virtual time pass. */
  pass(ms: number): Promise<void> {
    return new Promise((resolve) => this.time.after(ms, resolve))
  }

  /** Stops the clock. Call it when nothing is awaited any more. */
  stop(): void {
    this.running = false
    this.end()
  }
}
