/**
 * Runs the CLI in the test process, with recorded output streams, a counting clock and a client over an in-memory
 * store.
 */
import { NitroError, concatBytes, text, utf8, type Clock, type Random, type Scheduler } from '../../base/index.ts'
import type { Client } from '../../src/client/index.ts'
import type { Admin, NodeStatus, Store } from '../../src/api/index.ts'
import { FakeStore } from './fake-store.ts'
import { type CliContext, type OutputStream, runCli } from '../../src/cli/index.ts'

export interface HarnessOptions {
  readonly store?: Store
  readonly admin?: Partial<Admin>
  /** Overrides `admin` for the connection to one endpoint. */
  readonly adminAt?: (endpoint: string) => Partial<Admin>
  readonly input?: string | Uint8Array | AsyncIterable<Uint8Array>
  /** Interactive input. If set, standard input is a terminal. */
  readonly typed?: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  readonly terminal?: boolean
  readonly columns?: number
  /** The command that the user types to start the CLI. */
  readonly invocation?: string
  /** Standard error is a terminal. */
  readonly watched?: boolean
  /** Endpoints that cannot be reached. */
  readonly down?: readonly string[]
  /** The APIs of a real node, for commands that need more than keys. */
  readonly node?: Pick<Client, 'store' | 'leases' | 'session'> &
    Partial<Pick<Client, 'admin' | 'sync' | 'auth' | 'trust' | 'engine' | 'streams' | 'draws'>>
  readonly time?: Clock & Scheduler
  readonly runChild?: CliContext['runChild']
  readonly obstacleOf?: CliContext['obstacleOf']
  /** Receives the Ctrl-C handler. */
  readonly onInterrupt?: (interrupt: () => void) => void
}

export interface Outcome {
  readonly code: number
  readonly out: string
  readonly outBytes: Uint8Array
  readonly err: string
  /** Endpoints of each connection, in order. */
  readonly connections: readonly (readonly string[])[]
  /** The credentials of each connection: user and password, or a token. Empty for an anonymous connection. */
  readonly logins: readonly string[]
  readonly closed: number
}

export async function runInHarness(args: readonly string[], options: HarnessOptions = {}): Promise<Outcome> {
  const { context, outcome } = cliHarness(options)
  return outcome(await runCli(args, context))
}

export function cliHarness(options: HarnessOptions = {}): { context: CliContext; outcome: (code: number) => Outcome } {
  const out: Uint8Array[] = []
  const err: Uint8Array[] = []
  const connections: (readonly string[])[] = []
  const logins: string[] = []
  let closed = 0
  const context: CliContext = {
    environment: options.environment ?? {},
    stdout: recorder(out, options),
    stderr: recorder(err, { ...options, terminal: options.watched === true }),
    stdin: {
      isTerminal: options.typed !== undefined,
      chunks: () => inputChunks(options.input ?? options.typed?.join('') ?? ''),
      keys: () => typedKeys(options.typed ?? []),
    },
    colors: false,
    clock: options.time ?? countingClock(),
    scheduler: options.time ?? { after: () => ({ cancel() {} }), endOfTurn: (run) => queueMicrotask(run) },
    random: countingRandom(),
    mainPath: 'main.js',
    invocation: options.invocation ?? 'nitrostate',
    invokedFrom: undefined,
    obstacleOf: options.obstacleOf ?? (() => undefined),
    runChild: options.runChild ?? (() => Promise.reject(new Error('no children here'))),
    onInterrupt: (listener) => {
      options.onInterrupt?.(() => listener('SIGINT'))
      return () => {}
    },
    async connect({ endpoints, user, password, token }) {
      connections.push(endpoints)
      logins.push(token ?? (user === undefined ? '' : `${user} ${password}`))
      const up = endpoints.find((endpoint) => !(options.down ?? []).includes(endpoint))
      if (up === undefined) throw new NitroError('Unavailable', `cannot reach ${endpoints.join(', ')}`)
      const close = async (): Promise<void> => void closed++
      return {
        store: options.node?.store ?? options.store ?? new FakeStore(),
        leases: options.node?.leases ?? unused(),
        streams: options.node?.streams ?? unused(),
        draws: options.node?.draws ?? unused(),
        session: options.node?.session ?? (() => Promise.reject(new Error('no sessions here'))),
        sync: options.node?.sync ?? unused(),
        programs: unused(),
        engine: options.node?.engine ?? unused(),
        admin: {
          ...unused<Admin>(),
          status: async () => ({ active: [] }) as never,
          ...(options.node?.admin && { status: options.node.admin.status }),
          ...options.admin,
          ...options.adminAt?.(up),
        },
        auth: options.node?.auth ?? unused(),
        trust: options.node?.trust ?? plainTrust,
        identity: undefined,
        endpoint: up,
        close,
        [Symbol.asyncDispose]: close,
      }
    },
  }
  const outcome = (code: number): Outcome => {
    const outBytes = concatBytes(out)
    return { code, out: text(outBytes), outBytes, err: text(concatBytes(err)), connections, logins, closed }
  }
  return { context, outcome }
}

export function nodeStatus(overrides: Partial<NodeStatus> = {}): NodeStatus {
  return {
    name: 'n1',
    id: 1,
    role: 'leader',
    version: '0.1.0',
    clusterId: 'c'.repeat(64),
    incarnation: 'a'.repeat(32),
    address: '127.0.0.1:7401',
    term: 2,
    leader: 'n1',
    commitIndex: 10,
    appliedIndex: 10,
    durableAppliedIndex: 8,
    firstIndex: 1,
    lastIndex: 10,
    revision: 5,
    keys: 3,
    sessions: 1,
    stateHash: 'f'.repeat(32),
    logBytes: 1000,
    active: [],
    offered: [],
    lateMs: 0,
    worstLateMs: 1,
    uptimeMs: 61_000,
    ready: true,
    waiting: '',
    ...overrides,
  }
}

function recorder(chunks: Uint8Array[], { terminal = false, columns }: HarnessOptions): OutputStream {
  return {
    isTerminal: terminal,
    columns,
    async write(chunk) {
      chunks.push(typeof chunk === 'string' ? utf8(chunk) : chunk)
    },
  }
}

/** Small chunks, so that lines and characters are cut in the middle. */
async function* inputChunks(input: string | Uint8Array | AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  if (typeof input === 'object' && Symbol.asyncIterator in input) return yield* input
  const bytes = typeof input === 'string' ? utf8(input) : input
  for (let at = 0; at < bytes.length; at += 5) yield bytes.subarray(at, at + 5)
}

async function* typedKeys(typed: readonly string[]): AsyncIterable<Uint8Array> {
  for (const keys of typed) yield utf8(keys)
}

function countingClock(): CliContext['clock'] {
  let now = 0
  return { monotonicMs: () => (now += 0.5), wallMs: () => 0 }
}

function countingRandom(): Random {
  let state = 1
  const u32 = (): number => (state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0)
  return { u32, bytes: (length) => Uint8Array.from({ length }, () => u32() >>> 24) }
}

function unused<T extends object>(): T {
  return {} as T
}

/** The trust API of an unencrypted cluster. */
const plainTrust = { status: async () => ({ isRequired: false }) } as unknown as Client['trust']
