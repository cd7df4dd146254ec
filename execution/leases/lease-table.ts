/**
 * The leases of one kind, by id and by deadline. They are rows of typed arrays, because there can be one for each key.
 * The rows from 0 to `size` are in use, and a binary min-heap orders them by deadline, then by id.
 */
import { IdMap } from '../keys/id-map.ts'
import type { Lease, LeaseKind } from './lease.ts'

const columns = { id: 0, deadline: 1, ttlMs: 2, fullDeadline: 3 } as const
const width = 4
const rowsMin = 4

export class LeaseTable {
  private readonly kind: LeaseKind
  /** For each id, its row plus 1. */
  private readonly rowById = new IdMap()
  private cells = new Float64Array(width * rowsMin)
  private heap = new Int32Array(rowsMin)
  /** For each row, its index in the heap. */
  private heapAt = new Int32Array(rowsMin)
  /** By row. Only signed commands make owners, so it usually stays empty. */
  private readonly owners: string[] = []
  private readonly importedIds = new Set<number>()

  constructor(kind: LeaseKind) {
    this.kind = kind
  }

  get size(): number {
    return this.rowById.size
  }

  get hasImported(): boolean {
    return this.importedIds.size > 0
  }

  /** The memory outside the heap. */
  get bytes(): number {
    return this.rowById.bytes + this.cells.byteLength + 2 * this.heap.byteLength
  }

  /** Infinity if the table is empty. */
  get nextDeadline(): number {
    return this.size === 0 ? Infinity : this.cell(this.heap[0] as number, columns.deadline)
  }

  /** The lease that ends first. */
  get first(): Lease | undefined {
    return this.size === 0 ? undefined : this.read(this.heap[0] as number)
  }

  has(id: number): boolean {
    return this.rowById.get(id) !== 0
  }

  get(id: number): Lease | undefined {
    const row = this.rowById.get(id) - 1
    return row < 0 ? undefined : this.read(row)
  }

  /** Adds a lease whose id is not in the table. */
  add({ id, deadline, ttlMs, fullDeadline, owner, isImported }: Lease): void {
    const row = this.size
    if (row === this.heap.length) this.resize(2 * row)
    const { cells, owners } = this
    cells[width * row + columns.id] = id
    cells[width * row + columns.deadline] = deadline
    cells[width * row + columns.ttlMs] = ttlMs
    cells[width * row + columns.fullDeadline] = fullDeadline
    if (owner !== '') owners[row] = owner
    if (isImported) this.importedIds.add(id)
    this.rowById.set(id, row + 1)
    this.sift(row, row)
  }

  /** Removes a lease that is in the table. */
  remove(id: number): void {
    const { heap, heapAt, owners } = this
    const row = this.rowById.get(id) - 1
    this.rowById.delete(id)
    if (this.hasImported) this.importedIds.delete(id)
    const last = this.size
    if (heap[last] !== row) this.sift(heap[last] as number, heapAt[row] as number)
    if (row !== last) {
      for (let column = 0; column < width; column++) this.cells[width * row + column] = this.cell(last, column)
      if (row < owners.length) owners[row] = owners[last] ?? ''
      this.rowById.set(this.cell(row, columns.id), row + 1)
      this.place(row, heapAt[last] as number)
    }
    if (owners.length > last) owners.length = last
    if (4 * last < heap.length && heap.length > rowsMin) this.resize(heap.length / 2)
  }

  /** Visits the ids of the leases that end after `time`, in an order that differs between nodes. */
  visitIds(time: number, visit: (id: number) => void): void {
    for (let row = 0; row < this.size; row++)
      if (this.cell(row, columns.deadline) > time) visit(this.cell(row, columns.id))
  }

  private read(row: number): Lease {
    return {
      kind: this.kind,
      id: this.cell(row, columns.id),
      ttlMs: this.cell(row, columns.ttlMs),
      deadline: this.cell(row, columns.deadline),
      fullDeadline: this.cell(row, columns.fullDeadline),
      owner: this.owners[row] ?? '',
      isImported: this.hasImported && this.importedIds.has(this.cell(row, columns.id)),
    }
  }

  private cell(row: number, column: number): number {
    return this.cells[width * row + column] as number
  }

  /** Moves a row up or down from a free index of the heap to where it belongs. */
  private sift(row: number, from: number): void {
    const { heap, size } = this
    let at = from
    while (at > 0 && this.isBefore(row, heap[(at - 1) >> 1] as number)) {
      this.place(heap[(at - 1) >> 1] as number, at)
      at = (at - 1) >> 1
    }
    for (let child = 2 * at + 1; child < size; child = 2 * at + 1) {
      if (child + 1 < size && this.isBefore(heap[child + 1] as number, heap[child] as number)) child++
      if (!this.isBefore(heap[child] as number, row)) break
      this.place(heap[child] as number, at)
      at = child
    }
    this.place(row, at)
  }

  private place(row: number, at: number): void {
    this.heap[at] = row
    this.heapAt[row] = at
  }

  private isBefore(a: number, b: number): boolean {
    const difference = this.cell(a, columns.deadline) - this.cell(b, columns.deadline)
    return difference < 0 || (difference === 0 && this.cell(a, columns.id) < this.cell(b, columns.id))
  }

  private resize(rows: number): void {
    const { cells, heap, heapAt, size } = this
    this.cells = new Float64Array(width * rows)
    this.heap = new Int32Array(rows)
    this.heapAt = new Int32Array(rows)
    this.cells.set(cells.subarray(0, width * size))
    this.heap.set(heap.subarray(0, size))
    this.heapAt.set(heapAt.subarray(0, size))
  }
}
