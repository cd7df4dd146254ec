/**
 * Implements the distributed barrier and countdown latch. Each keeps its state in a cell (a small replicated value),
 * which waiters watch.
 */
import { ByteReader, ByteWriter, compareBytes, equalBytes } from '../../base/index.ts'
import { syncKinds } from '../../execution/codec.ts'
import type {
  Barrier,
  BarrierListOptions,
  BarrierStatus,
  Engine,
  Latch,
  ReadOptions,
  RequestOptions,
  WaitOptions,
} from '../api/index.ts'
import type { Cell } from './cell.ts'
import { otherCount } from './cell.ts'
import { filterOf, hasPrefix, storedCells } from './listing.ts'

const raised = Uint8Array.of(1)

/** A barrier is raised as long as its cell exists. */
export class CellBarrier implements Barrier {
  private readonly cell: Cell

  constructor(cell: Cell) {
    this.cell = cell
  }

  async raise(given?: RequestOptions): Promise<boolean> {
    const options = this.cell.requestOptions(given, 'raise')
    return (await this.cell.set(undefined, raised, options)).done
  }

  async lift(given?: RequestOptions): Promise<boolean> {
    const options = this.cell.requestOptions(given, 'lift')
    let wasRaised = false
    await this.cell.change((cell) => {
      wasRaised = cell !== undefined
      return wasRaised ? { value: undefined } : undefined
    }, options)
    return wasRaised
  }

  async isRaised(given?: ReadOptions): Promise<boolean> {
    const options = this.cell.requestOptions(given, 'isRaised')
    return (await this.cell.read(options)) !== undefined
  }

  pass(options: WaitOptions = {}): Promise<void> {
    return this.cell.until((value) => value === undefined, options, 'pass')
  }
}

/** The cell of a latch contains: uint count, uint left. The cell does not exist before the first step. */
export class CellLatch implements Latch {
  private readonly cell: Cell
  private readonly count: number

  constructor(cell: Cell, count: number) {
    this.cell = cell
    this.count = count
  }

  async countDown(given?: RequestOptions): Promise<number> {
    const options = this.cell.requestOptions(given, 'countDown')
    let left = 0
    await this.cell.change((cell) => {
      const before = this.leftOf(cell?.value)
      left = Math.max(0, before - 1)
      return before === 0 ? undefined : { value: this.coded(left) }
    }, options)
    return left
  }

  async left(given?: ReadOptions): Promise<number> {
    const options = this.cell.requestOptions(given, 'left')
    return this.leftOf((await this.cell.read(options))?.value)
  }

  wait(options: WaitOptions = {}): Promise<void> {
    return this.cell.until((value) => this.leftOf(value) === 0, options, 'wait')
  }

  async reset(given?: RequestOptions): Promise<void> {
    const options = this.cell.requestOptions(given, 'reset')
    await this.cell.change((cell) => (cell === undefined ? undefined : { value: undefined }), options)
  }

  /** Throws `CapacityMismatch`. */
  private leftOf(value: Uint8Array | undefined): number {
    if (value === undefined) return this.count
    const { count, left } = decodeLatch(value)
    if (count !== this.count) throw otherCount(count, this.count)
    return left
  }

  private coded(left: number): Uint8Array {
    const writer = new ByteWriter(16)
    writer.uint(this.count)
    writer.uint(left)
    return writer.take()
  }
}

function decodeLatch(value: Uint8Array): { readonly count: number; readonly left: number } {
  const reader = new ByteReader(value)
  return { count: reader.uint(), left: reader.uint() }
}

export async function listBarriers(engine: Engine, options: BarrierListOptions): Promise<readonly BarrierStatus[]> {
  const filter = filterOf(options)
  const range = (args: Uint8Array): Promise<Uint8Array> => engine.query('kv', 'range', args, options)
  const listed: BarrierStatus[] = []
  for (const kind of ['barrier', 'latch'] as const) {
    for await (const { resource, value } of storedCells(range, syncKinds[kind])) {
      const { namespace, name } = resource
      if (!equalBytes(namespace, filter.namespace ?? namespace) || !hasPrefix(name, filter)) continue
      listed.push(kind === 'latch' ? { kind, namespace, name, ...decodeLatch(value) } : { kind, namespace, name })
    }
  }
  return listed.sort((a, b) => compareBytes(a.namespace, b.namespace) || compareBytes(a.name, b.name))
}
