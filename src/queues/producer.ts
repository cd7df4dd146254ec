/** Adds jobs to queues. Jobs are encoded like the events of streams, and batched by the same appender. */
import {
  NitroError,
  OptionRules,
  checkList,
  checkObject,
  hex,
  isNitroError,
  latin1,
  messageOf,
  utf8,
} from '../../base/index.ts'
import { addArgs, addResult, decode, encode, optionsOf, queueLimits } from '../../execution/format/queue-codec.ts'
import type { StoredOptions } from '../../execution/format/queue-codec.ts'
import type { NewStreamEvent, Op, RequestOptions, Schema } from '../api/index.ts'
import { checkSignal, checkTimeout, checkValues, decodeMsgpack, encodeEvents } from '../messages/codec.ts'
import type { EncodedEvents } from '../messages/codec.ts'
import { Appender, NameCache, defaultAppenderLimits } from '../messages/index.ts'
import { atMost, unlessAborted } from '../waiting/index.ts'
import type { AddJobOptions, AddedJob, JobOptions, NewJob } from './api.ts'
import { fullName, reach, reachWithin } from './context.ts'
import type { QueuePorts, QueueSpec, ReachedQueue } from './context.ts'
import { readJobOptions } from './input.ts'
import { jobsPerStep, toStored } from './inspector.ts'
import { PendingCalls } from './pending-calls.ts'

const policy = {
  strict: true,
  unsupported: [
    { names: ['jobId'], advice: 'did you mean id?' },
    { names: ['backoff'], advice: 'give it to work()' },
  ],
}
const jobFields = { id: 'any', key: 'any', delayMs: 'any', at: 'any', priority: 'any', attempts: 'any' } as const
const requestFields = { signal: 'any', timeoutMs: 'any' } as const
const addRules = new OptionRules<AddJobOptions>({ ...jobFields, ...requestFields }, policy)
const addedRules = new OptionRules<JobOptions>(jobFields, policy)
const itemRules = new OptionRules<NewJob>({ ...jobFields, data: 'any' }, policy)
const manyRules = new OptionRules<RequestOptions>(requestFields, policy)

/** Every job counts with at least this size, so that the size of a command also bounds the number of its jobs. */
const jobBytesMin = 1024
const limits = { ...defaultAppenderLimits, commandBytes: jobsPerStep * jobBytesMin }

interface JobEvent extends NewStreamEvent {
  readonly options?: StoredOptions | undefined
}

interface EncodedJob extends EncodedEvents {
  readonly id: string
  readonly events: readonly JobEvent[]
}

export class Producer {
  private readonly ports: QueuePorts
  private readonly used: (name: string) => void
  /** An appender orders the single jobs of a key. These order lists among them. */
  private readonly singles = new PendingCalls()
  private readonly lists = new PendingCalls()
  private readonly appenders = new NameCache<Appender>(
    (name) =>
      new Appender({
        ...this.ports,
        limits,
        metrics: undefined,
        send: async (events, options) => (await send(await reach(this.ports, name), events, options)).map(Number),
      }),
    ({ isIdle }) => isIdle,
  )

  constructor(ports: QueuePorts, used: Producer['used']) {
    this.used = used
    this.ports = ports
  }

  async add({ name, schema }: QueueSpec, data: unknown, options: AddJobOptions, trace?: string): Promise<AddedJob> {
    checkObject(options, 'the second argument of add()', "{ id: 'invoice-3' }")
    addRules.check(options, 'add()')
    const request = this.requestOf(options)
    const { id, events, bytes } = this.encode(data, options, trace)
    this.used(name)
    const { key } = options
    const checked = schema && checkStored(schema, events)
    const earlier = key === undefined ? [] : this.lists.sharing(name, [key])
    const after = earlier.length === 0 ? checked : Promise.all([checked, ...earlier])
    const hasOptions = events[0]?.options !== undefined
    const appended = this.appenders.get(name).append({ ...request, events, bytes, key, after, hasOptions })
    const { sequence } = await (key === undefined ? appended : this.singles.track(name, [key], appended))
    return { id, added: sequence === 1 }
  }

  async addMany(
    { name, schema }: QueueSpec,
    list: readonly NewJob[],
    options: RequestOptions,
    trace?: string,
  ): Promise<readonly AddedJob[]> {
    const results: AddedJob[] = []
    let sent = 0
    try {
      checkList(list, 'the jobs', '[{ data: 1 }]')
      checkObject(options, 'the second argument of addMany()', '{ timeoutMs: 5000 }')
      manyRules.check(options, 'addMany()')
      const request = this.requestOf(options)
      const jobs = Array.from(list, (job) => {
        checkObject(job, 'a job of addMany()', '{ data: 1 }')
        itemRules.check(job, 'a job of addMany()')
        if (!('data' in job)) throw new NitroError('InvalidArgument', 'a job of addMany() has the form { data }')
        return this.encode(job.data, job, trace)
      })
      const checked =
        schema &&
        checkStored(
          schema,
          jobs.flatMap(({ events }) => events),
        )
      this.used(name)
      const keys = list.flatMap(({ key }) => key ?? [])
      const earlier = [...this.singles.sharing(name, keys), ...this.lists.sharing(name, keys)]
      const sendParts = async (): Promise<void> => {
        await unlessAborted(Promise.all([checked, ...earlier]), request.signal)
        for (const part of partsOf(jobs)) {
          const reached = await reachWithin(this.ports, name, request)
          sent = part.length
          const areNew = await send(
            reached,
            part.flatMap(({ events }) => events),
            request,
          )
          sent = 0
          results.push(...part.map(({ id }, at) => ({ id, added: areNew[at] === true })))
        }
      }
      await this.lists.track(name, keys, sendParts())
      return results
    } catch (error) {
      throw partlyAdded(error, results.length, sent, options?.signal?.aborted === true)
    }
  }

  added({ name, schema }: QueueSpec, data: unknown, options: JobOptions, trace?: string): Op<AddedJob> {
    checkObject(options, 'the second argument of added()', "{ id: 'invoice-3' }")
    addedRules.check(options, 'added()')
    const { id, events } = this.encode(data, options, trace)
    const checked = schema && checkStored(schema, events)
    if (checked !== undefined) {
      checked.catch(() => undefined)
      throw new NitroError('InvalidArgument', `added() needs a synchronous schema; that of ${name} is asynchronous`)
    }
    const { namespace } = this.ports.known
    if (namespace === undefined) {
      throw new NitroError('InvalidArgument', 'added() needs the namespace of the app: first await app.state()')
    }
    this.used(name)
    const { operation, result } = addOp(fullName(namespace, name), events)
    return { operation, result: (answer) => ({ id, added: result(answer)[0] === true }) }
  }

  /** Waits for pending calls, and then fails the remaining ones. */
  async close(waitMs: number): Promise<void> {
    const drained = [...this.appenders.values()].map((one) => one.drained())
    const pending = [...drained, ...this.lists.all()]
    if (pending.length > 0) await atMost(this.ports.scheduler, waitMs, Promise.all(pending))
    for (const appender of this.appenders.values()) appender.close()
  }

  private requestOf({ signal, timeoutMs = this.ports.timeoutMs }: RequestOptions): {
    signal: AbortSignal | undefined
    timeoutMs: number
  } {
    checkSignal(signal)
    return { signal, timeoutMs: checkTimeout(timeoutMs) }
  }

  private encode(data: unknown, options: JobOptions, trace: string | undefined): EncodedJob {
    const { id = hex(this.ports.random.bytes(12)), key, delayMs, at } = options
    const longest = Math.max(...[id, key].map((name) => (typeof name === 'string' ? utf8(name).length : 0)))
    if (longest > queueLimits.nameBytes) {
      const details = { bytes: longest, limit: queueLimits.nameBytes }
      throw new NitroError('KeyTooLarge', `the id or key has ${longest} bytes; at most ${details.limit} are allowed`, {
        details,
      })
    }
    const { events, bytes } = encodeEvents([data], { id, key, delayMs, at }, trace)
    const stored = readJobOptions(options)
    const jobs = stored === undefined ? events : events.map((event) => ({ ...event, options: stored }))
    return { id, events: jobs, bytes: Math.max(bytes, jobBytesMin) }
  }
}

/** Checks the data as a worker will get it. A `URL`, for example, is stored as its text. */
function checkStored(schema: Schema, events: readonly NewStreamEvent[]): Promise<unknown> | undefined {
  return checkValues(
    schema,
    events.map(({ value }) => decodeMsgpack(value as Uint8Array)),
  )
}

async function send(
  { store, queue }: ReachedQueue,
  events: readonly JobEvent[],
  options: RequestOptions,
): Promise<readonly boolean[]> {
  const { results } = await store.txn().then(addOp(queue, events)).commit(options)
  return results[0] ?? []
}

function addOp(queue: string, events: readonly JobEvent[]): Op<readonly boolean[]> {
  const jobs = events.map(({ id, key, value, delayMs = 0, dueAtMs = 0, traceContext = '' }) => ({
    id: latin1(id as Uint8Array),
    key: key === undefined ? '' : latin1(key as Uint8Array),
    delayMs: Math.min(delayMs, queueLimits.timeMs),
    atMs: dueAtMs,
    content: { data: value as Uint8Array, trace: toStored(traceContext) },
  }))
  return {
    operation: { kind: 'queue', method: 'add', args: encode(addArgs, { queue, jobs, options: optionsOf(events) }) },
    result(answer) {
      if (answer.kind !== 'queue')
        throw new NitroError('MalformedFrame', 'adding jobs got the answer of another operation')
      return decode(addResult, answer.payload)
    },
  }
}

function partsOf(jobs: readonly EncodedJob[]): readonly (readonly EncodedJob[])[] {
  const parts: EncodedJob[][] = []
  let room = 0
  for (const job of jobs) {
    if (job.bytes > room) {
      parts.push([])
      room = limits.commandBytes
    }
    parts.at(-1)?.push(job)
    room -= job.bytes
  }
  return parts
}

function partlyAdded(cause: unknown, added: number, sent: number, isAborted: boolean): NitroError {
  // The reason of a signal may be any error, and says nothing about the command.
  const known = isNitroError(cause) && !isAborted ? cause : undefined
  const uncertain = known?.executed === 'no' ? 0 : sent
  const isUntouched = added + uncertain === 0
  const more = uncertain > 0 ? `, and perhaps the next ${uncertain}` : ''
  const outcome = isUntouched ? 'no job was added' : `the first ${added} jobs were added${more}`
  return new NitroError(known?.code ?? (isAborted ? 'Closed' : 'Internal'), `${messageOf(cause)}; ${outcome}`, {
    cause,
    executed: isUntouched ? 'no' : 'maybe',
    retryable: isUntouched && known?.retryable === true,
    details: { ...known?.details, added, uncertain },
  })
}
