/** The `sync` interfaces that a node must close. Each login can have its own, so those that nothing uses any more are forgotten. */
import type { Engine } from '../api/index.ts'
import type { EngineSync } from '../sync/index.ts'

export class OpenSyncs {
  /** Every waiter, grant, job and timer of a `sync` refers to its engine, and so keeps it here. */
  private readonly byEngine = new WeakMap<Engine, EngineSync>()
  private readonly all = new Set<WeakRef<EngineSync>>()
  private readonly collected = new FinalizationRegistry<WeakRef<EngineSync>>((reference) => this.all.delete(reference))

  add(sync: EngineSync, engine: Engine): void {
    if (this.byEngine.has(engine)) return
    const reference = new WeakRef(sync)
    this.byEngine.set(engine, sync)
    this.all.add(reference)
    this.collected.register(sync, reference)
  }

  [Symbol.iterator](): Iterator<EngineSync> {
    return [...this.all].flatMap((reference) => reference.deref() ?? []).values()
  }
}
