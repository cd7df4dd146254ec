/** The client with the parts that stand on top of it: streams, draws, sessions, locks and programs. */
import { systemAsyncContext } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import type { Draws, EventStreams, OpenSession, ProgramsOf } from '../api/index.ts'
import { Sessions, createPrograms } from '../store/index.ts'
import { createSync } from '../sync/index.ts'
import type { EngineSync } from '../sync/index.ts'
import type { Agreement } from './agree/agree.ts'
import { RemoteClient, started } from './client.ts'
import type { Client } from './client.ts'
import { checkOptions } from './options.ts'
import type { ClientSettings, ConnectOptions } from './options.ts'
import type { Platform } from './platform.ts'

/** Connects a client that runs on this platform; see `connect`. */
export async function connectOn<const List extends readonly Program[] = readonly []>(
  platform: Platform,
  options: ConnectOptions<List>,
): Promise<Client<List>> {
  const settings = checkOptions(options, platform)
  const agreement = settings.agree ? await platform.agree?.(settings) : undefined
  return started(new WholeClient<List>(settings, platform, options.programs, agreement), settings, agreement)
}

export class WholeClient<List extends readonly Program[]> extends RemoteClient implements Client<List> {
  readonly streams: EventStreams
  readonly draws: Draws
  readonly session: OpenSession
  readonly sync: EngineSync
  readonly programs: ProgramsOf<List>
  private readonly sessions: Sessions

  constructor(settings: ClientSettings, platform: Platform, programs: List | undefined, agreement?: Agreement) {
    super(settings, agreement)
    const { engine, leases } = this
    this.streams = platform.streams(engine)
    this.draws = platform.draws(engine, { ...settings.ports, defaultTimeoutMs: settings.timeoutMs })
    this.sessions = new Sessions({ ...settings.ports, leases })
    const session = (this.session = this.sessions.open)
    this.sync = createSync({
      ...settings.ports,
      engine,
      session,
      cronOf: platform.cronOf,
      context: systemAsyncContext,
    })
    this.programs = createPrograms<List>(engine, programs)
  }

  protected override closeParts(): void {
    this.sync.close()
    this.sessions.close()
  }
}
