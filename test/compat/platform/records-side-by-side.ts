/** Apps of a release and of this build change the same records in PostgreSQL, while each side adds an index and this build removes one. */
import { deepStrictEqual } from 'node:assert'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as Service from '../../../src/platform/service/index.ts'
import { ids } from '../../compliance/records/fixture.ts'
import type { Postgres } from '../../e2e/streams/postgres.ts'
import type { Build, Builds } from '../builds.ts'

type Counter = Record<'count' | 'released' | 'current', number>

const counters = 10
/** Each lane of each side makes this many steps. */
const steps = 40
const lanes = 3

async function appOf({ path }: Build, postgres: Postgres): Promise<Service.App> {
  // Resolving the name would follow this process's condition `source`, and packages have no sources.
  const entry = join(path, JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')).exports['./service'].default)
  const { createApp, postgresRecords } = (await import(pathToFileURL(entry).href)) as typeof Service
  return createApp({ records: postgresRecords(postgres.pool()) })
}

async function increment(table: Service.Records<Counter>, id: string): Promise<void> {
  for (;;) {
    const stored = await table.get(id)
    const count = (stored?.value.count ?? 0) + 1
    try {
      await table.put(id, { count, released: count, current: -count }, { ifVersion: stored?.version ?? null })
      return
    } catch (error) {
      if (error.code !== 'Conflict') throw error
    }
  }
}

/** The release goes on with its other index, and later declares the removed one again. */
async function removeAndRollBack(released: Service.App, current: Service.App): Promise<void> {
  const tableOf = (app: Service.App, ...indexes: string[]) => app.records<Record<string, number>>('rolled', { indexes })
  for (const n of [1, 2, 3]) await tableOf(released, 'gone', 'kept').put(`r${n}`, { gone: -n, kept: n })
  await current.removeIndex('rolled', 'gone')
  await tableOf(current).put('r4', { gone: -4, kept: 4 })
  deepStrictEqual(await ids(tableOf(released, 'kept').find({ order: 'kept' })), ['r1', 'r2', 'r3', 'r4'])
  await tableOf(released).put('r1', { gone: -5, kept: 5 })
  await tableOf(released).put('r6', { gone: -6, kept: 6 })
  await tableOf(released).delete('r2')
  for (const app of [released, current])
    deepStrictEqual(await ids(tableOf(app, 'gone').find({ order: 'gone' })), ['r6', 'r1', 'r4', 'r3'])
}

export async function writeSideBySide(builds: Builds, postgres: Postgres): Promise<void> {
  const sides = ['released', 'current'] as const
  const apps = { released: await appOf(builds.released, postgres), current: await appOf(builds.current, postgres) }
  const write = async (side: (typeof sides)[number], lane: number): Promise<void> => {
    for (let step = 0; step < steps; step++) {
      const table = apps[side].records<Counter>('counters', { indexes: step < 10 + lane ? ['count'] : ['count', side] })
      await increment(table, `c${step % counters}`)
    }
  }
  try {
    await apps.released.records('counters').get('none')
    await Promise.all(sides.flatMap((side) => Array.from({ length: lanes }, (_, lane) => write(side, lane))))
    const count = (sides.length * lanes * steps) / counters
    const every = Array.from({ length: counters }, (_, at) => `c${at}`)
    for (const app of Object.values(apps)) {
      const table = app.records<Counter>('counters', { indexes: ['count', ...sides] })
      for (const where of [{ count }, { released: count }, { current: -count }])
        deepStrictEqual(await ids(table.find({ where })), every)
    }
    const { rows } = await postgres.pool().query('SELECT FROM nitrostate_entries')
    deepStrictEqual(rows.length, 3 * counters)
    await removeAndRollBack(apps.released, apps.current)
  } finally {
    await Promise.all(Object.values(apps).map((app) => app.close()))
  }
}
