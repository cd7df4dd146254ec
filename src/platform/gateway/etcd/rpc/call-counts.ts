/** Counts the calls of etcd's API, for its metrics and for a clean stop. */
import type { RpcCode } from '../../../../../net/grpc/index.ts'
import type { Method } from './methods.ts'

export interface MethodCounts {
  readonly method: Pick<Method, 'path' | 'handler'>
  started: number
  readonly ended: Map<RpcCode, number>
}

/** Unary methods that wait for other clients. */
const waitingMethods = /\/(?:Lock|Campaign)$/

export class CallCounts {
  private readonly byMethod: ReadonlyMap<Method, MethodCounts>

  constructor(methods: readonly Method[]) {
    this.byMethod = new Map(methods.map((method) => [method, { method, started: 0, ended: new Map([['ok', 0]]) }]))
  }

  get all(): readonly Readonly<MethodCounts>[] {
    return [...this.byMethod.values()]
  }

  /** Whether calls are running that will end by themselves. */
  get hasShortCalls(): boolean {
    return this.all.some(
      ({ method, started, ended }) =>
        method.handler.kind === 'unary' &&
        !waitingMethods.test(method.path) &&
        started > [...ended.values()].reduce((sum, count) => sum + count),
    )
  }

  started(method: Method): void {
    const counts = this.byMethod.get(method)
    if (counts !== undefined) counts.started++
  }

  ended(method: Method, code: RpcCode): void {
    const ended = this.byMethod.get(method)?.ended
    ended?.set(code, (ended.get(code) ?? 0) + 1)
  }
}
