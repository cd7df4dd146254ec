/**
 * The simulated storage in which a client device keeps documents. It survives restarts of the device.
 *
 * A write takes effect atomically after a random delay, and completes after another. A process that dies during the
 * first delay loses the write. One that dies during the second has written it without knowing.
 */
import type { ChangeList, DocumentStorage } from '../../documents/index.ts'
import { MemoryDisk, MemoryStorage } from '../../documents/offline/memory.ts'
import type { Life } from '../runtime/process.ts'
import type { SeededRandom } from '../runtime/random.ts'

/** The range of each of the two delays. */
const latencyMs = [0.02, 4] as const

export class DeviceDisk {
  /** Which disk this is, counted from 1. */
  number = 1
  private readonly random: SeededRandom
  private disk = new MemoryDisk()
  private inner: MemoryStorage | undefined
  private storage: DeviceStorage | undefined

  constructor(random: SeededRandom) {
    this.random = random
  }

  /** Opens the disk for one life of the device. */
  open(life: Life): DocumentStorage {
    this.inner = new MemoryStorage(this.disk)
    this.storage = new DeviceStorage(this.inner, life, this.random)
    return this.storage
  }

  /** Whether the current process has no request in flight. */
  get isIdle(): boolean {
    return this.storage?.busy === 0
  }

  /** Releases the change lists that the ended process held. */
  release(): void {
    void this.inner?.close()
    this.inner = undefined
    this.storage = undefined
  }

  /** Replaces the disk by an empty one. Only while no process runs. */
  wipe(): void {
    this.disk = new MemoryDisk()
    this.number++
  }
}

class DeviceStorage implements DocumentStorage {
  /** How many requests are in flight. */
  busy = 0
  private readonly inner: MemoryStorage
  private readonly life: Life
  private readonly random: SeededRandom

  constructor(inner: MemoryStorage, life: Life, random: SeededRandom) {
    this.inner = inner
    this.life = life
    this.random = random
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.run(() => this.inner.read(name))
  }

  write(name: string, record: Uint8Array): Promise<void> {
    return this.run(() => this.inner.write(name, record))
  }

  remove(name: string): Promise<void> {
    return this.run(() => this.inner.remove(name))
  }

  names(prefix: string): Promise<readonly string[]> {
    return this.run(() => this.inner.names(prefix))
  }

  async begin(name: string): Promise<ChangeList> {
    return this.slowly(await this.run(() => this.inner.begin(name)))
  }

  async takeOver(name: string): Promise<readonly ChangeList[]> {
    return (await this.run(() => this.inner.takeOver(name))).map((list) => this.slowly(list))
  }

  peek(name: string): Promise<readonly (readonly Uint8Array[])[]> {
    return this.run(() => this.inner.peek(name))
  }

  left(): Promise<readonly string[]> {
    return this.run(() => this.inner.left())
  }

  close(): Promise<void> {
    return this.run(() => this.inner.close())
  }

  private slowly(list: ChangeList): ChangeList {
    return {
      items: () => this.run(() => list.items()),
      append: (item) => this.run(() => list.append(item)),
      replace: (items) => this.run(() => list.replace(items)),
      close: () => this.run(() => list.close()),
    }
  }

  private async run<T>(work: () => Promise<T>): Promise<T> {
    this.busy++
    try {
      await this.pass()
      const result = await work()
      await this.pass()
      return result
    } finally {
      this.busy--
    }
  }

  private pass(): Promise<void> {
    return new Promise((resolve) => this.life.enter('device disk', this.random.between(...latencyMs), resolve))
  }
}
