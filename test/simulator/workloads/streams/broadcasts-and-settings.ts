/** The simulator's workload for broadcasts between apps, and for the settings that all apps follow. */
import { pickTimeout, takeTime } from './worker.ts'
import type { StreamOperation, Worker } from './worker.ts'

const topic = 'news'
const paths = ['limit', 'db', 'db.url', 'db.pool.size'] as const

/** Subscribes once alone, and once in a queue that all apps share. */
export function subscribe(worker: Worker): void {
  const { app, world, source } = worker
  for (const queue of [undefined, 'desk']) {
    const handle = (notice: number): Promise<void> | undefined => {
      world.tell({ kind: 'notice handled', notice, queue, source })
      return world.random.chance(0.2) ? takeTime(worker, 40) : undefined
    }
    app.subscribe(topic, handle, { queue })
  }
}

/** Settings as text, which does not depend on the order of fields. */
export function shownSettings(value: unknown): string {
  return JSON.stringify(value ?? {}, (_name, one: unknown) =>
    typeof one === 'object' && one !== null
      ? Object.fromEntries(Object.entries(one).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : one,
  )
}

/** Resolves when the app has its first configuration, and reports each that follows. */
export async function followSettings({ app, world }: Worker, name: string): Promise<void> {
  const config = await app.config({ sources: [app.settings()] })
  const follow = async (): Promise<void> => {
    for await (const value of config) world.tell({ kind: 'settings seen', app: name, value: shownSettings(value) })
  }
  void follow()
}

const broadcast: StreamOperation = {
  weight: 2,
  async run({ app, world }) {
    const { delivered, failed } = await app.broadcast(topic, world.fresh(), pickTimeout(world))
    if (delivered > 0) world.hit('notice: delivered')
    if (failed > 0) world.hit('notice: not delivered')
  },
}

const change: StreamOperation = {
  weight: 1,
  async run({ app, world }) {
    const { random } = world
    const settings = app.settings()
    const path = random.pick(paths)
    // With a short deadline, a change could arrive after the final settings were read.
    if (random.chance(0.2)) await settings.delete(path)
    else await settings.set(path, world.fresh())
    world.hit('settings: changed')
  },
}

const rollback: StreamOperation = {
  weight: 0.4,
  async run({ app, world }) {
    const settings = app.settings()
    const versions = await settings.versions(pickTimeout(world))
    if (versions.length === 0) return
    await settings.rollback(world.random.pick(versions).version)
    world.hit('settings: rolled back')
  },
}

export const broadcastAndSettingsOperations: readonly StreamOperation[] = [broadcast, change, rollback]
