/** Runs one script with each column of the page, compares what it observes, and records which rows have passed. */
import { deepStrictEqual } from 'node:assert'
import { compileFunction } from 'node:vm'
import { Redis } from 'ioredis'
import { type Report, within } from '../harness/index.ts'
import { type Row, rowOf, rows } from './page.ts'
import type { Project } from './project.ts'

/** One column of the page. */
export interface Side {
  readonly isRedis: boolean
  /** Runs the row that begins with `code`, where `values` are its variables. Successive calls take turns among the replicas. */
  readonly run
  /** Registers what is closed after the script, in reverse order. */
  readonly defer: (close: () => unknown) => void
}

export class Comparison implements AsyncDisposable {
  readonly report: Report
  readonly names
  readonly replicas
  readonly connection: { readonly host: string; readonly port: number }
  readonly redis: Redis
  private readonly passed = new Set<Row>()
  private turn = 0

  constructor(report: Report, project: Project, replicas, port: number) {
    this.report = report
    this.names = project.names
    this.replicas = replicas
    this.connection = { host: '127.0.0.1', port }
    this.redis = new Redis(this.connection)
  }

  get url(): string {
    return `redis://${this.connection.host}:${this.connection.port}`
  }

  /** The script must return the same on both sides. That is `expected`, unless only Redis decides. */
  async check(title: string, script: (side: Side) => Promise<unknown>, expected?: unknown): Promise<void> {
    await this.report.check(title, async () => {
      const used = [new Set<Row>(), new Set<Row>()]
      const theirs = await this.observe(script, true, used[0])
      if (expected !== undefined) deepStrictEqual({ redis: theirs }, { redis: expected })
      deepStrictEqual(await this.observe(script, false, used[1]), theirs)
      for (const row of used[0]) if (used[1].has(row)) this.passed.add(row)
    })
  }

  uncheckedRows(): Row[] {
    return rows.filter((row) => !this.passed.has(row))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.redis.disconnect()
    await Promise.all(this.replicas.map(({ node }) => node.close()))
  }

  private async observe(script: (side: Side) => Promise<unknown>, isRedis: boolean, used: Set<Row>): Promise<unknown> {
    const closers: (() => unknown)[] = []
    const run = async (code: string, values = {}) => {
      const row = rowOf(code)
      used.add(row)
      const { connection, redis, url } = this
      const replica = this.replicas[this.turn++ % this.replicas.length]
      const scope = { ...this.names, ...(isRedis ? { connection, redis, url } : replica), ...values }
      if (isRedis && /^[A-Z]+ /.test(code)) return send(code, scope)
      return compileFunction(
        `return (async () => (${isRedis ? code : row.ours}))()`,
        Object.keys(scope),
      )(...Object.values(scope))
    }
    try {
      return await within(
        120_000,
        'the script ends',
        script({ isRedis, run, defer: (close) => closers.unshift(close) }),
      )
    } finally {
      for (const close of closers) await close()
    }
  }
}

/** Words in lower case are variables. `command` replaces the first word, for rows that stand for several commands. */
function send(code: string, scope): Promise<unknown> {
  const [command, ...words] = code.split(' ')
  const args = words.flatMap((word) => (/[a-z]/.test(word) ? scope[word.replace('...', '')] : word))
  return scope.redis.call((scope.command ?? command).toLowerCase(), ...args)
}

/** The result of a promise, or the word `throws`. */
export const outcome = (promise: Promise<unknown>): Promise<unknown> => promise.catch(() => 'throws')
