/** A test state machine with streams enabled, behind the API that nodes and clients offer. */
import { text } from '../../base/index.ts'
import type { Machine } from '../../execution/index.ts'
import type { Engine, EventStreams, Store, StreamEvent } from '../../src/api/index.ts'
import { createStore } from '../../src/store/index.ts'
import { createStreams } from '../../src/store/streams.ts'
import { VirtualTime, seededRandom } from '../net/schedulers.ts'
import { activateCommand } from '../support/activation.ts'
import { MachineHarness, call, payloadOf } from './harness.ts'
import type { Options } from './harness.ts'

export class StreamHarness extends MachineHarness {
  readonly streams: EventStreams
  readonly store: Store
  /** The log time and the wall time of the next entry. */
  logTime = 0
  wallTime = 0
  /** Called with each command and its result. */
  ran: (command: Uint8Array, result: Uint8Array) => void = () => {}

  constructor(options: Options = {}, flags = [1, 2, 3, 4, 5]) {
    super({ ...options, activate: false })
    this.run(activateCommand({ programs: [], flags }))
    this.flush()
    const engine: Engine = {
      command: async (program, method, args) => {
        const command = call(program, method, args)
        const [result = new Uint8Array()] = this.apply([command], this.logTime, this.wallTime)
        this.ran(command, result)
        return payloadOf(await Promise.resolve(result))
      },
      query: async (program, method, args) =>
        payloadOf(await Promise.resolve(this.machine.query(program, method, args))),
      watch: () => {
        throw new Error('a box has no watches')
      },
    }
    const time = new VirtualTime()
    this.streams = createStreams(engine, { clock: time, scheduler: time })
    this.store = createStore(engine, { clock: time, scheduler: time, random: seededRandom(1), defaultTimeoutMs: 1000 })
  }

  /** All events of a stream, read in pages. */
  async all(stream: string, options: { from?: number | Date; partitions?: number[]; maxBytes?: number } = {}) {
    const events: StreamEvent[] = []
    for (let { from = 1 } = options; ;) {
      const page = await this.streams.read(stream, { ...options, from })
      events.push(...page.events)
      if (page.upTo >= page.next) return events
      from = page.upTo
    }
  }

  async values(stream: string): Promise<string[]> {
    return (await this.all(stream)).map(({ value }) => text(value))
  }

  /** The stored records of streams. */
  stored(): [string, Uint8Array][] {
    return [...this.disk]
      .filter(([key]) => key.startsWith('e') || key.startsWith('b\0\0\x01'))
      .sort(([a], [b]) => (a < b ? -1 : 1))
  }

  /** Loads a machine from the disk, and returns `ok` or the error code. */
  tryLoad(): string {
    try {
      this.load() satisfies Machine
      return 'ok'
    } catch (error) {
      return (error as { code?: string }).code ?? String(error)
    }
  }
}
