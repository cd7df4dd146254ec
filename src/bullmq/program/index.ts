/**
 * The program `nitro bullmq`, which keeps BullMQ's queues. A call runs a list of operations as one transaction.
 *
 * Everything that decides a result lies in this folder, and a released version never changes.
 */
import { ProgramError, bullmqKeyPrefix, bullmqProgramName, mayExceedQuota } from '../../../execution/index.ts'
import type { Program, Transaction } from '../../../execution/index.ts'
import { addingOperations } from './adding.ts'
import { administrationOperations } from './administration.ts'
import { Call } from './call.ts'
import { InvalidArgument, name, time } from './checks.ts'
import { editingOperations } from './editing.ts'
import { operationsPerCallMax } from './limits.ts'
import { type Refusal, type Request, isAddition } from './messages.ts'
import type { Operation } from './operation.ts'
import { rateLimitOperations } from './rate-limit.ts'
import { removingOperations } from './removing.ts'
import { schedulerOperations } from './schedulers.ts'
import { workingOperations } from './working.ts'

export type { Draft } from './adding.ts'
export type { PurgeCursor } from './removing.ts'
export type { StallCursor } from './working.ts'

const operations = {
  ...addingOperations,
  ...workingOperations,
  ...editingOperations,
  ...removingOperations,
  ...schedulerOperations,
  ...rateLimitOperations,
  ...administrationOperations,
}

export type OperationName = keyof typeof operations
export type ArgsOf<Name extends OperationName> = ReturnType<(typeof operations)[Name]['check']>
export type AnswerOf<Name extends OperationName> = Exclude<ReturnType<(typeof operations)[Name]['run']>, Refusal>

function parseRequests(text: unknown, mayAdd: boolean): readonly Request[] {
  const isRequest = (request: unknown): boolean =>
    Array.isArray(request) &&
    typeof request[0] === 'string' &&
    Object.hasOwn(operations, request[0]) &&
    (mayAdd || !isAddition(request[0]))
  const requests: unknown = typeof text === 'string' ? JSON.parse(text) : undefined
  if (!Array.isArray(requests) || requests.length > operationsPerCallMax || !requests.every(isRequest))
    throw new ProgramError('InvalidArgument')
  return requests as Request[]
}

function answer(call: Call, [operationName, queue, now, args]: Request): unknown {
  const operation = operations[operationName as OperationName] as Operation<unknown, unknown>
  let checked: unknown
  try {
    name(queue, "the queue's name")
    call.now = time(now, 'the time')
    checked = operation.check(args, 'the argument')
  } catch (error) {
    if (!(error instanceof InvalidArgument)) throw error
    return { refused: 'invalidArgument', problem: error.message } satisfies Refusal
  }
  return operation.run(call.queue(queue), checked)
}

function run(tx: Transaction, requests: readonly Request[]): string {
  const call = new Call(tx)
  return JSON.stringify(call.finish(requests.map((request) => answer(call, request))))
}

export const bullmqProgram: Program = {
  name: bullmqProgramName,
  version: 1,
  shortHistory: [bullmqKeyPrefix],
  methods: {
    /** Runs any operations. */
    add: (tx, requests) => run(tx, parseRequests(requests, true)),
    /** Runs operations that add no jobs, other than the next one of a scheduler or a deduplication id. */
    work: /* @__PURE__ */ mayExceedQuota((tx: Transaction, requests: unknown) =>
      run(tx, parseRequests(requests, false)),
    ),
  },
}
