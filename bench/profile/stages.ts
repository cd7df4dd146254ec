/**
 * Attributes the functions in a CPU profile to the stages of a put on a server.
 *
 * A function of this project belongs to the stage of its file. Everything else (base/, Node, libraries, native code) is
 * charged to its caller, so that hashing during apply counts as apply, and a socket's system call counts as the socket.
 */
import { sourcesIn } from '../harness/chunks.ts'
import type { BundledSource } from '../harness/chunks.ts'
import type { ProfileNode } from './inspector.ts'

/** One row of the CPU budget. */
export interface Stage {
  readonly name: string
  /** This stage's share of the budget of 3 µs per put and server, in microseconds. */
  readonly goalUs: number
  /** Matches paths relative to the project's top folder. */
  readonly files: RegExp
}

/** In the order in which a put passes them. A file belongs to the first stage that matches it. */
export const stages: readonly Stage[] = [
  { name: 'socket: links, WebSocket, streams', goalUs: 0.4, files: /^net\/|\/ws\/(?:lib|wrapper)/ },
  { name: 'decode: batches, envelopes', goalUs: 0.1, files: /^src\/wire\// },
  { name: 'client port: admission, replies', goalUs: 0.2, files: /^src\/node\// },
  {
    name: 'batch and propose',
    goalUs: 0.2,
    files: /^src\/replica\/\w+\/(?:intake|proposals|proposer|forwarder|calls|log-clock)\b/,
  },
  { name: 'consensus', goalUs: 0.1, files: /^consensus\// },
  {
    name: 'log: records, write, witness',
    goalUs: 0.2,
    files: /^src\/disk\/log\/|^src\/replica\/raft\/log-writer\b/,
  },
  { name: 'replicate: peer messages', goalUs: 0.1, files: /^src\/replica\/\w+\/(?:outbox|links)\b/ },
  {
    name: 'flush: blocks, state directory',
    goalUs: 0.4,
    files:
      /^execution\/keys\/(?:flush|blocks)\b|^src\/replica\/data\/(?:flusher|data-directory)\b|^src\/disk\/(?:state|adapters\/level)\b/,
  },
  { name: 'apply', goalUs: 0.7, files: /^execution\/(?!format\/entry\b)|^src\/replica\/commands\/applier\b/ },
  { name: 'driver and other replica', goalUs: 0.1, files: /^src\/replica\/|^src\/disk\/(?!adapters)/ },
  { name: 'server: metrics, logs, health', goalUs: 0, files: /^src\/(?:server|monitoring)\/|\/(?:prom-client|pino)\// },
]

/** The categories of time that belongs to no stage. */
export const outside = {
  collector: 'garbage collection',
  program: 'native code outside any frame',
  node: 'Node: event loop, timers, callbacks',
  threads: 'other threads: file system, compiler, collector',
} as const

/** Budget of {@link outside}, in microseconds. */
export const outsideGoalUs: Readonly<Record<string, number>> = {
  [outside.collector]: 0.1,
  [outside.program]: 0.1,
  [outside.node]: 0.1,
  [outside.threads]: 0.2,
}

const chunks = new Map<string, readonly BundledSource[]>()

/** Returns a frame's file: relative to the project or to `node_modules`, and unchanged for Node's own files. */
export function fileOf({ callFrame }: ProfileNode): string {
  const { url, lineNumber } = callFrame
  if (url.includes('/dist/chunks/') && !chunks.has(url)) chunks.set(url, sourcesIn(new URL(url, 'file:')))
  const source = chunks.get(url)?.findLast(({ line }) => line <= lineNumber)
  if (source !== undefined) return source.path.replace(/\.ts$/, '')
  const project = /\/dist\/((?:base|consensus|crdt|execution|net|src)\/.*)\.js$/.exec(url)?.[1]
  return project ?? /\/node_modules\/(.*)$/.exec(url)?.[1]?.replace(/^/, '/') ?? url
}

/** Returns the stage of the frame's own file, if it has one. */
export function stageOf(node: ProfileNode): string | undefined {
  const file = fileOf(node)
  return stages.find(({ files }) => files.test(file))?.name
}

/** The total CPU budget of a put on one server, in microseconds. */
export const budgetUs = [...stages.map(({ goalUs }) => goalUs), ...Object.values(outsideGoalUs)].reduce(
  (a, b) => a + b,
  0,
)
