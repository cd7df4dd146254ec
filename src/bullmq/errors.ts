/** The errors of the backend. Applications match the texts and codes that BullMQ has on Redis, so those are the same here. */
import { NitroError, isClosedByOwner, isNitroError } from '../../base/index.ts'
import { type Refusal, type RefusalReason, bytesBeyond, textBytesMax } from './program/codec.ts'

/** The names that an error message mentions. */
export interface Subject {
  /** BullMQ's name for the operation. */
  readonly command?: string
  readonly id?: string | undefined
  readonly state?: string
  readonly parentKey?: string | undefined
}

type JobRefusal = Exclude<RefusalReason, 'notPaused' | 'activeJobs' | 'invalidArgument'>

const jobRefusals: Readonly<Record<JobRefusal, readonly [code: number, text: (subject: Subject) => string]>> = {
  missingJob: [-1, ({ id, command }) => `Missing key for job ${id}. ${command}`],
  missingLock: [-2, ({ id, command }) => `Missing lock for job ${id}. ${command}`],
  wrongState: [-3, ({ id, state = 'active', command }) => `Job ${id} is not in the ${state} state. ${command}`],
  pendingChildren: [-4, ({ id, command }) => `Job ${id} has pending dependencies. ${command}`],
  missingParent: [-5, ({ parentKey, command }) => `Missing key for parent job ${parentKey}. ${command}`],
  otherLock: [-6, ({ id, command }) => `Lock mismatch for job ${id}. Cmd ${command} from active`],
  otherParent: [-7, ({ parentKey, command }) => `The parent job ${parentKey} cannot be replaced. ${command}`],
  scheduledJob: [
    -8,
    ({ id, command }) => `Job ${id} belongs to a job scheduler and cannot be removed directly. ${command}`,
  ],
  failedChildren: [
    -9,
    ({ id, command }) => `Cannot complete job ${id} because it has at least one failed child. ${command}`,
  ],
  runExists: [-10, ({ command }) => `Cannot create job scheduler iteration - job ID already exists. ${command}`],
  runsExist: [
    -11,
    ({ command }) =>
      `Cannot create job scheduler iteration - current and next time slots already have jobs. ${command}`,
  ],
}

/** BullMQ's number for the refusal of one job of a flow. */
export function codeOf({ refused }: Refusal): number {
  return jobRefusals[refused as JobRefusal][0]
}

export function errorOf({ refused, problem = '' }: Refusal, subject: Subject): Error {
  if (refused === 'invalidArgument') return new NitroError('InvalidArgument', problem)
  if (refused === 'notPaused') return new Error('Cannot obliterate non-paused queue')
  if (refused === 'activeJobs') return new Error('Cannot obliterate queue with active jobs')
  const [code, text] = jobRefusals[refused]
  const error = Object.assign(new Error(text(subject)), { code })
  return refused === 'failedChildren' ? unrecoverable(error) : error
}

/** BullMQ fails a job with such an error without further attempts. It knows the error by its name, whichever build is loaded. */
export function unrecoverable(error: Error): Error {
  return Object.assign(error, { name: 'UnrecoverableError' })
}

/** Returns the JSON of a payload. Throws `ValueTooLarge`, and calls the payload `what`. */
export function checkedSize(json: string, what: string): string {
  const bytes = bytesBeyond(textBytesMax, json)
  if (bytes === undefined) return json
  const advice = 'store it elsewhere, and pass a reference'
  throw new NitroError('ValueTooLarge', `${what} has ${bytes} bytes, and the limit is ${textBytesMax}; ${advice}`, {
    details: { bytes, limit: textBytesMax },
  })
}

const sizeCodes = ['LimitExceeded', 'RequestTooLarge', 'ValueTooLarge'] as const

function sizeCodeOf(error: unknown): (typeof sizeCodes)[number] | undefined {
  if (!isNitroError(error)) return undefined
  const code = error.code === 'ProgramError' ? error.details['code'] : error.code
  return sizeCodes.find((one) => one === code)
}

/** Whether a call was undone because of its size. */
export function isTooMuchForOneCall(error: unknown): error is NitroError {
  return sizeCodeOf(error) !== undefined
}

/** Says what an error of the node or client means for BullMQ. A limit that the program has met arrives as a bare code. */
export function explained(error: unknown): unknown {
  if (isNitroError(error) && isClosedByOwner(error))
    return new NitroError('Closed', "the node or client is closed; close BullMQ's workers and queues before it", {
      executed: error.executed,
    })
  const code = sizeCodeOf(error)
  if (code === undefined || !isNitroError(error, 'ProgramError')) return error
  const problems = {
    LimitExceeded: "it changes more keys than the cluster's setting transactionKeys allows, which is 10000 by default",
    RequestTooLarge: 'it writes more than a transaction may, which is 4 MiB by default',
    ValueTooLarge: "it has a value that exceeds the cluster's setting valueBytes",
  }
  return new NitroError(code, problems[code], { cause: error })
}
