/**
 * Runs one node of a virtual cluster on a simulated process, disk and network. It starts, stops and crashes the node,
 * and decides whether a node that ends by itself had a valid reason.
 */
import { isNitroError, messageOf, silentMetrics } from '../../../base/index.ts'
import type { Files, Keys, Logger, Sharing, Signatures } from '../../../base/index.ts'
import type { MachineLimits, Program } from '../../../execution/index.ts'
import type { MemoryNetwork } from '../../../net/index.ts'
import { openNode } from '../../node/index.ts'
import type { BackupOptions, Node } from '../../node/index.ts'
import { lastOfferedFlag } from '../../replica/index.ts'
import type { Folding, ReplicaObserver, ReplicaSizes } from '../../replica/index.ts'
import { nodeCrypto, nodeSignatures } from '../../disk/index.ts'
import type { OlderRelease } from './cluster-options.ts'
import { simulatedFolding } from '../ports/folding.ts'
import { SimulatedInterrupter } from '../ports/interrupter.ts'
import type { FoldSizes } from '../ports/folding.ts'
import { simulatedSecrets } from '../ports/secrets.ts'
import { VirtualMemory } from '../ports/memory.ts'
import { withDeclaredFiles } from '../disk/declared-files.ts'
import { VirtualDisk, fullError, syncError } from '../disk/disk.ts'
import type { DiskTiming } from '../disk/disk.ts'
import type { NameServer } from '../runtime/name-server.ts'
import { VirtualProcess } from '../runtime/process.ts'
import type { Life } from '../runtime/process.ts'
import { operatorKey, simulatedUserSignatures } from '../ports/keys.ts'
import { preloadedCode } from '../ports/preloaded-code.ts'
import { engineError, simulatedWasm } from '../ports/wasm-engine.ts'
import type { EngineFaults } from '../ports/wasm-engine.ts'
import type { SeededRandom } from '../runtime/random.ts'
import { socketTransport } from '../runtime/socket.ts'
import type { MessageFaults, SocketHooks } from '../runtime/socket.ts'
import { simulatedCertificates } from '../ports/certificates.ts'
import type { VirtualTime } from '../runtime/virtual-time.ts'
import type { Exempt } from '../checkers/exempt.ts'

/** The ports through which a member can be watched, or made to misbehave. */
export interface LifePorts {
  readonly keys: Keys
  readonly sharing: () => Promise<Sharing>
  readonly socket?: Omit<SocketHooks, 'mischief'>
  readonly folding?: (honest: Folding) => Folding
  /** Set if the member plays a release that lacks flags of the baseline. */
  readonly lastFlag?: number | undefined
}

/** The context that all members share, and the callbacks through which they report. */
export interface MemberContext {
  readonly time: VirtualTime
  readonly network: MemoryNetwork
  readonly nameServer: NameServer
  readonly programs: readonly Program[]
  readonly older: OlderRelease | undefined
  readonly consensus: 'raft' | 'bft'
  /** Creates ports for a member's present life. `random` gives this life's source of randomness for a purpose. */
  ports(member: Member, life: Life, random: (purpose: string) => SeededRandom): LifePorts
  readonly tls: 'on' | 'both' | undefined
  readonly certificateTtlMs: number | undefined
  readonly limits: Partial<MachineLimits>
  readonly sizes: Partial<ReplicaSizes>
  readonly folds: FoldSizes | undefined
  readonly scrubIntervalMs: number
  readonly tickMs: number
  readonly electionTimeoutMs: number
  readonly disk: DiskTiming
  /** How far the rate of clocks deviates from true time, as a fraction. */
  readonly skew: number
  logger(name: string): Logger
  observer(name: string): ReplicaObserver | undefined
  /** A node has found that a document was folded wrongly. */
  foldDiffers(name: string, difference: string): void
  misusesDisk(name: string, what: string): void
  /** A node's process has ended. */
  down(name: string): void
  /** A node has reached a durability point. `powerLost` says whether it loses power there. */
  point(name: string, point: string, powerLost: boolean): void
  /** A node could not be opened, or ended by itself, with this error code. */
  failed(name: string, code: string): void
  /** A node could not be opened, or ended by itself, without a good reason. */
  ended(name: string, reason: string): void
  readonly exempt: Exempt
  /** A node ended for a good reason: its disk failed, was full, or was damaged beyond repair; or its engine of WebAssembly failed. */
  gaveUp(name: string, why: 'sync' | 'full' | 'log' | 'identity' | 'engine'): void
}

/** How a node becomes a member: as a founder, or by joining. Joining an encrypted cluster requires an invite. */
export type MemberEntry =
  | { readonly peers: Readonly<Record<string, string>> }
  | { readonly join: readonly string[] }
  | { readonly invite: string }

/** Whether a node may find its log or identity damaged or lost (`maybe`), or has found that (`sure`). */
export type DataLoss = 'no' | 'maybe' | 'sure'

export const addressOf = (name: string): string => `${name}:7400`

export const dataDir = 'data'

const afterDiskFailureMs = 700
const afterRefusalMs = 700
const upgradeCheckMs = 500
const wallOffsetMaxMs = 5_000
const foundingSecret = 'what the founders of a simulated cluster share'

export class Member {
  readonly name: string
  readonly address: string
  readonly process: VirtualProcess
  disk: VirtualDisk
  readonly interrupter: SimulatedInterrupter = new SimulatedInterrupter()
  readonly memory: VirtualMemory = new VirtualMemory(() => this.node?.status().keys ?? 0)
  /** The running node; undefined while it is down or opening. */
  node: Node | undefined
  running = false
  /** How often the node has lost power or was killed. */
  crashes = 0
  /** How often the node's process was started. */
  lives = 0
  /** The last life in which the node was opened. That life has read everything that was on the disk at its start. */
  openedIn = 0
  ruin: DataLoss = 'no'
  /** The faults on the node's outgoing messages to its peers. */
  mischief: MessageFaults | undefined
  engineFaults: EngineFaults | undefined
  /** The programs with which the node is started next. */
  programs: readonly Program[]
  /** The highest flag that the node offers when it is started next, at least 26; undefined for all. */
  flagsUpTo: number | undefined
  /** The time limit of calls when the node is started next; undefined for the default. */
  callTimeoutMs: number | undefined
  /** The lifetime of the tokens that the node issues after its next start; undefined for the default. */
  tokenTtlMs: number | undefined
  /** The backups that the node makes after its next start. */
  backup: BackupOptions | undefined
  /** Whether the node's next start accepts a replay with other results. */
  acceptChangedResults = false
  /** If set, `ReplayRefused` is reported here instead of as a violation, and the node stays down. */
  onReplayRefused: ((reason: string) => void) | undefined
  private readonly world: MemberContext
  private entry: MemberEntry
  private readonly random: SeededRandom
  private disks = 0
  private crashIn = 0
  private crashAt: string | undefined
  private stopping = false
  private startAfterStop = false
  /** Whether this life lacks flags of the newest release. */
  private isHeldBack = false
  /** Whether the node has seen flags on, after which its cluster no longer counts as new. */
  private hasSeenFlags = false

  constructor(name: string, world: MemberContext, random: SeededRandom, entry: MemberEntry) {
    this.name = name
    this.entry = entry
    this.address = addressOf(name)
    this.world = world
    this.programs = world.programs
    this.random = random
    const clocks = random.split('clock')
    const skew = {
      rate: clocks.between(1 - world.skew, 1 + world.skew),
      wallOffsetMs: clocks.between(-wallOffsetMaxMs, wallOffsetMaxMs),
    }
    this.process = new VirtualProcess(name, world.time, skew)
    this.disk = this.newDisk()
  }

  private newDisk(): VirtualDisk {
    const { name, world, random } = this
    return new VirtualDisk(name, world.time, random.split(`disk ${++this.disks}`), world.disk)
  }

  private trace(what: string): void {
    this.world.time.trace.add(this.world.time.nowMs, this.name, what)
  }

  /**
   * Starts the process with its disk. A node that is stopping starts again afterwards. A node that has lost its log or
   * identity stays down.
   */
  start(): void {
    this.startAfterStop = this.stopping
    if (this.running || this.ruin === 'sure') return
    lastOfferedFlag(this.flagsUpTo, 'flagsUpTo')
    lastOfferedFlag(this.world.older?.flagsUpTo, 'older.flagsUpTo')
    const { name, world, programs } = this
    const { consensus, time, network, sizes, limits, tickMs, electionTimeoutMs } = world
    const life = this.process.begin()
    const number = ++this.lives
    this.running = true
    this.trace('start')
    const ports = world.ports(this, life, (purpose) => this.random.split(`${purpose} ${number}`))
    const log = { name, trace: time.trace, nowMs: () => time.nowMs }
    const folding = simulatedFolding(life.scheduler, world.folds, (difference) => world.foldDiffers(name, difference))
    const { open, flags } = this.release(number)
    open({
      name,
      dataDir,
      listen: this.address,
      ...this.entry,
      ...flags,
      ...(this.callTimeoutMs === undefined ? {} : { callTimeoutMs: this.callTimeoutMs }),
      ...(this.tokenTtlMs === undefined ? {} : { authTokenTtlMs: this.tokenTtlMs }),
      ...(this.backup === undefined ? {} : { backup: this.backup }),
      ...(this.acceptChangedResults ? { acceptChangedResults: true } : {}),
      ...(open === openNode ? { watchMemory: 'dedicated', scrubIntervalMs: world.scrubIntervalMs } : {}),
      programs: (this.isHeldBack ? world.older?.programs : undefined) ?? programs,
      sizes,
      limits,
      tickMs,
      electionTimeoutMs,
      // Older releases don't know the option.
      ...(consensus === 'bft' ? { consensus, operator: operatorKey.publicKey } : {}),
      ...(world.tls === undefined ? {} : { tls: world.tls, foundingSecret, certificateTtlMs: world.certificateTtlMs }),
      ports: {
        ...withDeclaredFiles(this.disk.mount(life), dataDir, (what) => world.misusesDisk(name, what)),
        ...preloadedCode,
        clock: life.clock,
        scheduler: life.scheduler,
        random: this.random.split(`life ${number}`),
        crypto: nodeCrypto,
        secrets: simulatedSecrets,
        ...(world.tls === undefined
          ? {}
          : { certificates: simulatedCertificates(this.random.split(`certificates ${number}`)) }),
        keys: ports.keys,
        ...(open === openNode ? { signatures: this.signatures } : {}),
        sharing: ports.sharing,
        wasm: simulatedWasm(this, life, this.random.split(`engine ${number}`)),
        transport: socketTransport(world.nameServer.resolving(network.transport(name), life), life, log, {
          mischief: () => this.mischief,
          ...ports.socket,
        }),
        logger: world.logger(name),
        metrics: silentMetrics,
        memory: this.memory,
        interrupter: this.interrupter,
        observer: world.observer(name),
        ...(open === openNode ? { lastFlag: ports.lastFlag } : {}),
        folding: ports.folding?.(folding) ?? folding,
        hooks: (point) => this.passed(point, number),
      },
    }).then(
      (node) => {
        if (number !== this.lives || !this.running) return
        this.node = node
        this.openedIn = number
        if (open === openNode) this.followUpgrade(node, life)
        void node.stopped.then((reason) => {
          if (this.node === node) this.endedBy(reason === undefined ? 'closed' : codeOf(reason))
        })
      },
      (error: unknown) => {
        if (number === this.lives && this.running) this.endedBy(`could not be opened: ${codeOf(error)}`)
      },
    )
  }

  /** Members of older releases accept only tokens with real signatures. */
  private get signatures(): Signatures {
    if (this.world.older === undefined) return simulatedUserSignatures
    return { ...simulatedUserSignatures, pair: (secret) => nodeSignatures.pair(secret) }
  }

  /** The release of the next life, and the flags that it may offer. */
  private release(life: number): {
    readonly open: OlderRelease['openNode']
    readonly flags: { readonly flagsUpTo?: number }
  } {
    const { older, time } = this.world
    if (this.flagsUpTo !== undefined) {
      this.isHeldBack = true
      return { open: openNode, flags: { flagsUpTo: this.flagsUpTo } }
    }
    this.isHeldBack = older !== undefined && time.nowMs < older.untilMs
    if (older === undefined || !this.isHeldBack) return { open: openNode, flags: {} }
    const isOlder = this.random.split(`release ${life}`).chance(0.5)
    this.trace(isOlder ? 'the older release' : 'this release')
    if (isOlder) return { open: older.openNode, flags: {} }
    return { open: openNode, flags: this.hasSeenFlags ? {} : { flagsUpTo: older.flagsUpTo } }
  }

  /** In a run with an older release, an operator finishes the upgrade once no member goes back to it any more. */
  private followUpgrade(node: Node, life: Life): void {
    const { older, time } = this.world
    if (older === undefined || this.node !== node) return
    const { active, rollbackUntilMs } = node.status()
    this.hasSeenFlags ||= active.some((name) => name.startsWith('flag '))
    const isDue = time.nowMs >= older.untilMs && rollbackUntilMs !== undefined
    const again = (): void => void life.scheduler.after(upgradeCheckMs, () => this.followUpgrade(node, life))
    if (isDue) node.admin.finishUpgrade().then(again, again)
    else again()
  }

  /** Runs a function on the disk of a node that is down, as an operator at its console would. */
  prepare(run: (files: Files, life: Life) => Promise<void>): Promise<void> {
    const life = this.process.begin()
    return run(this.disk.mount(life).files, life).finally(() => this.disk.release())
  }

  /** Cuts the power. */
  crash(): void {
    if (!this.running) return
    this.die('crash')
    this.disk.crash()
  }

  /** Kills only the process, as SIGKILL does. Written data survives, whether it was synced or not. */
  kill(): void {
    if (!this.running) return
    this.die('kill')
    this.disk.release()
  }

  /** Stops the node cleanly, as SIGTERM does. If it has not ended after `patienceMs`, that is a violation, and the process is killed. */
  stop(patienceMs: number): void {
    const { node } = this
    if (node === undefined || this.process.paused) return
    const number = this.lives
    this.node = undefined
    this.stopping = true
    const { network, time } = this.world
    const askedMs = time.nowMs
    this.trace('stop')
    void node.close().then(() => {
      if (number !== this.lives || !this.running) return
      this.trace('stopped')
      this.running = false
      this.stopping = false
      this.process.end()
      this.world.down(this.name)
      network.killHost(this.name)
      if (this.startAfterStop) this.start()
    })
    this.process.outside(patienceMs, () => {
      if (number !== this.lives || !this.running) return
      const wasHeldUp = this.process.paused || this.disk.hungUntilMs > askedMs
      if (wasHeldUp) this.world.exempt('nodes stay up: a pause or a hanging disk has held up a stop')
      else this.world.ended(this.name, `did not stop within ${patienceMs} ms`)
      this.kill()
      if (this.startAfterStop) this.start()
    })
  }

  private die(how: string): void {
    this.disk.failing = false
    this.running = false
    this.stopping = false
    this.crashes++
    this.node = undefined
    this.process.end()
    this.trace(how)
    this.world.down(this.name)
    this.world.network.killHost(this.name)
  }

  /** Cuts the power at the `count`-th durability point from now on, or the `count`-th with the name `point`. 0 cancels that. */
  crashAtPoint(count: number, point?: string): void {
    this.crashIn = count
    this.crashAt = point
  }

  private passed(point: string, life: number): void {
    if (life !== this.lives || !this.running) throw new Error('there is no power')
    const counts = this.crashIn > 0 && (this.crashAt === undefined || this.crashAt === point)
    const powerLost = counts && --this.crashIn === 0
    this.world.point(this.name, point, powerLost)
    if (!powerLost) return
    this.trace(point)
    this.crash()
    throw new Error(`power was lost at ${point}`)
  }

  /** Makes the next sync fail. The node must then end by itself, and may be started again. */
  failDisk(): void {
    if (this.running) this.disk.failing = true
  }

  /** Heals the disk: syncs succeed, nothing hangs, and there is room again. */
  mendDisk(): void {
    this.disk.failing = false
    this.disk.full = false
    this.disk.resume()
  }

  /** Replaces the disk by an empty one. The next process with this name knows nothing of the old member or of the loss. */
  wipe(): void {
    if (this.running) this.kill()
    this.disk = this.newDisk()
    this.ruin = 'maybe'
    this.trace('wiped')
  }

  /** Starts a new process with an empty disk under the old name. It asks to join the cluster. */
  replace(join: readonly string[], invite?: string): void {
    if (this.running) this.kill()
    this.disk = this.newDisk()
    this.entry = invite === undefined ? { join } : { invite }
    this.ruin = 'no'
    this.start()
  }

  /**
   * Handles a node that ended by itself. That is a violation unless an injected fault, such as a failed disk, explains
   * it.
   */
  private endedBy(reason: string): void {
    const damaged = /\b(LogDamaged|IdentityLost)\b/.exec(reason)?.[1]
    if (damaged !== undefined) this.world.failed(this.name, damaged)
    // The disk may have room again when the node has closed, so the error text is checked. A disk that fills up visibly
    // gives another text, since it is no reason to end, unless a start finds neither room nor a reserve.
    const couldNotStart =
      reason.startsWith('could not be opened: DiskFull') && this.world.time.nowMs - this.disk.exhaustedMs < 1_000
    if (reason.includes(syncError) || reason.includes(fullError) || couldNotStart) {
      this.world.gaveUp(this.name, reason.includes(syncError) ? 'sync' : 'full')
      this.crash()
      this.process.outside(afterDiskFailureMs, () => this.start())
    } else if (this.onReplayRefused !== undefined && reason.startsWith('ReplayRefused')) {
      this.kill()
      this.onReplayRefused(reason)
    } else if (reason.includes(engineError)) {
      this.world.gaveUp(this.name, 'engine')
      this.kill()
      this.process.outside(afterRefusalMs, () => this.start())
    } else if (damaged !== undefined && this.ruin !== 'no') {
      this.ruin = 'sure'
      this.kill()
      this.world.gaveUp(this.name, damaged === 'LogDamaged' ? 'log' : 'identity')
    } else if (this.ruin !== 'no' && reason.startsWith('InviteInvalid')) {
      // A process that has lost its directory can't use its invite again either.
      this.ruin = 'sure'
      this.kill()
      this.world.gaveUp(this.name, 'identity')
    } else if (this.ruin !== 'no' && /\bRemoved\b/.test(reason)) {
      // The process claimed the place of the replacement, and then an operator who had got no answer replaced the member again.
      this.world.exempt('nodes stay up: the member was replaced again')
      this.ruin = 'sure'
      this.kill()
    } else if (this.isHeldBack && /\blacks what is in force\b/.test(reason)) {
      // A flag was activated before this node had claimed its place in the member table. The operator starts the newer
      // release.
      this.world.exempt('nodes stay up: the release lacks an active flag')
      this.kill()
      this.process.outside(afterRefusalMs, () => this.start())
    } else {
      this.world.ended(this.name, reason)
    }
  }

  /** Pauses the process until {@link resume}, as SIGSTOP does. */
  pause(): void {
    if (!this.running || this.process.paused) return
    this.process.pause()
    this.trace('pause')
  }

  resume(): void {
    if (!this.process.paused) return
    this.trace('resume')
    this.process.resume()
  }
}

function codeOf(error: unknown): string {
  return isNitroError(error) ? `${error.code}: ${error.message}` : messageOf(error)
}
