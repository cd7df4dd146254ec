/** A fake operating system for runner tests, whose processes the test controls. It survives restarts of the runner. */
import { placedKey } from '../../../src/platform/runner/index.ts'
import type { InstanceRecord, Machine, ProcessIdentity, SpawnOptions } from '../../../src/platform/runner/index.ts'

export interface FakeProcess {
  readonly mark: ProcessIdentity
  readonly group: number
  readonly tag: string | undefined
  readonly start: SpawnOptions | undefined
  /** The signals that it got. */
  readonly got: string[]
  isDeaf: boolean
  hasLock: boolean
  listens: boolean
  memoryMb: number
  end(code: number | null, signal?: string | null): void
}

export class FakeMachine implements Machine {
  id = 'a1'
  formerId: string | undefined
  readonly environment = { PATH: '/bin', LC_ALL: 'C', AWS_SECRET_ACCESS_KEY: 'of the runner' }
  readonly running = new Map<number, FakeProcess>()
  readonly started: FakeProcess[] = []
  readonly recorded = new Map<string, InstanceRecord>()
  readonly said: string[] = []
  private count = 100

  /** A process that no runner has started, or the child of one. */
  spawn({ pid = ++this.count, group = pid, tag, start, ended }: Spawned): FakeProcess {
    const process: FakeProcess = {
      mark: { pid, start: String(++this.count), boot: 'b' },
      group,
      tag,
      start,
      got: [],
      isDeaf: false,
      hasLock: false,
      listens: false,
      memoryMb: 10,
      end: (code, signal = null) => {
        this.running.delete(pid)
        ended?.({ code, signal })
      },
    }
    this.running.set(pid, process)
    return process
  }

  private signal(signal: string, isMeant: (process: FakeProcess) => boolean): void {
    for (const process of [...this.running.values()].filter(isMeant)) {
      process.got.push(signal)
      if (signal === 'SIGKILL' || !process.isDeaf) process.end(null, signal)
    }
  }

  readonly processes: Machine['processes'] = {
    start: async (start) => {
      if (start.command[0] === 'missing') throw new Error('missing: there is no such command')
      const tag = start.environment['NITROSTATE_APP_INSTANCE']
      const ended = new Promise<Ended>((resolve) => this.started.push(this.spawn({ tag, start, ended: resolve })))
      return { mark: (this.started.at(-1) as FakeProcess).mark, ended }
    },
    markOf: (pid) => this.running.get(pid)?.mark,
    tagged: () => [...this.running].flatMap(([pid, { tag }]) => (tag === undefined ? [] : { pid, tag })),
    holdsLock: (group) => this.running.get(group)?.hasLock === true,
    askToEnd: (group) => this.signal('SIGTERM', (one) => one.group === group),
    killGroup: (group) => this.signal('SIGKILL', (one) => one.group === group),
    kill: (pid) => this.signal('SIGKILL', (one) => one.mark.pid === pid),
    usage: () => new Map([...this.running].map(([pid, { memoryMb }]) => [pid, { memoryMb, cpuMs: 5 }])),
  }

  readonly records: Machine['records'] = {
    all: () => [...this.recorded.values()],
    write: (record) => void this.recorded.set(placedKey(record.place), record),
    remove: (place) => void this.recorded.delete(placedKey(place)),
  }

  readonly probes: Machine['probes'] = {
    freePort: async () => 20_000 + this.started.length,
    responds: async (address) => address === '0.0.0.0:2' && this.started.at(-1)?.listens === true,
    answering: async (port) => {
      const isThere = [...this.running.values()].some(
        (one) => one.listens && one.start?.environment['PORT'] === `${port}`,
      )
      return isThere ? `127.0.0.1:${port}` : undefined
    },
  }

  openLog(): ReturnType<Machine['openLog']> {
    let from = 0
    return {
      say: (line) => void this.said.push(line),
      flush() {},
      close() {},
      begin: () => void (from = this.said.length),
      lastLines: () => this.said.slice(from).slice(-1),
    }
  }
}

interface Ended {
  readonly code: number | null
  readonly signal: string | null
}

interface Spawned {
  readonly pid?: number
  readonly group?: number
  readonly tag?: string | undefined
  readonly start?: SpawnOptions
  readonly ended?: (end: Ended) => void
}
