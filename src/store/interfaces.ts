/** Assembles the interfaces that clients, nodes and their users all build on an engine. */
import { systemAsyncContext } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import type { Draws, Engine, EventStreams, Leases, OpenSession, ProgramsOf, Store } from '../api/index.ts'
import { createSync } from '../sync/index.ts'
import type { EngineSync, SyncPorts } from '../sync/index.ts'
import type { UpdatePorts } from './conditional.ts'
import type { LazyDocuments } from './documents.ts'
import { createDraws } from './draws.ts'
import { createLeases } from './leases.ts'
import { createPrograms } from './programs.ts'
import { publicEngine } from './public-engine.ts'
import { EngineStore } from './store.ts'
import type { StoreEngine } from './store.ts'
import { createStreams } from './streams.ts'

export interface EngineInterfaces<List extends readonly Program[]> {
  readonly engine: Engine
  readonly session: OpenSession
  readonly store: Store
  readonly leases: Leases
  readonly streams: EventStreams
  readonly draws: Draws
  readonly sync: EngineSync
  readonly programs: ProgramsOf<List>
}

export interface InterfaceParts<List extends readonly Program[]> {
  readonly engine: Engine
  /** The same engine with the shortcut that only the store uses. Default: `engine`. */
  readonly storeEngine?: StoreEngine
  readonly session: OpenSession
  readonly documents: LazyDocuments
  readonly programs: List | undefined
  readonly ports: UpdatePorts & Omit<SyncPorts, 'engine' | 'session' | 'context'>
  /** Gets `sync` when it is made, because it must be closed before the engine. */
  readonly syncs?: { add(sync: EngineSync, engine: Engine): void }
}

/** Makes each interface when it is first used, because most code that acts for a user needs only one. */
export function createInterfaces<List extends readonly Program[]>(parts: InterfaceParts<List>): EngineInterfaces<List> {
  const { storeEngine = parts.engine, session, documents, programs, ports, syncs } = parts
  const engine = publicEngine(parts.engine, ports.logger)
  const made: { -readonly [Name in keyof EngineInterfaces<List>]?: EngineInterfaces<List>[Name] } = {}
  return {
    engine,
    session,
    get store() {
      return (made.store ??= new EngineStore(storeEngine, ports, documents))
    },
    get leases() {
      return (made.leases ??= createLeases(engine, ports.scheduler))
    },
    get streams() {
      return (made.streams ??= createStreams(engine, ports))
    },
    get draws() {
      return (made.draws ??= createDraws(engine, ports))
    },
    get sync() {
      made.sync ??= createSync({ ...ports, engine, session, context: systemAsyncContext })
      syncs?.add(made.sync, engine)
      return made.sync
    },
    get programs() {
      return (made.programs ??= createPrograms<List>(engine, programs))
    },
  }
}
