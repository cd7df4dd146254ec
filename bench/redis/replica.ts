/** One of the three processes of an application in the comparison with Redis. It uses one system. */
import { writeFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import { keyCalls } from '../interfaces/keys.ts'
import { storeCalls } from '../interfaces/stores.ts'
import { columnOf } from '../interfaces/table.ts'
import { serve } from './apps.ts'
import { prepareCalls } from './calls.ts'
import type { Caller } from './calls.ts'
import type { Reply, Request } from './messages.ts'
import { openOurs, openRedis } from './stores.ts'
import type { Stores } from './stores.ts'

const inspector = new Session()
let stores: Stores
let caller: Caller | undefined

process.on('message', (request: Request) => void answer(request).then((reply) => process.send?.(reply)))
process.once('disconnect', () => process.exit())

async function answer(request: Request): Promise<Reply> {
  switch (request.kind) {
    case 'open':
      stores = await (request.backend.kind === 'node' ? openOurs(request.backend) : openRedis(request.backend))
      return { kind: 'open' }
    case 'serve':
      return { kind: 'serving', port: await serve(stores, request) }
    case 'run':
      caller ??= await prepareCalls(stores)
      return { kind: 'done', requests: await caller(request) }
    case 'time': {
      const { part, call, size, name } = request
      const column = part === 'node' ? columnOf(part, keyCalls, stores.keys) : columnOf(part, storeCalls, stores)
      return { kind: 'timed', ms: await column.time(call, size, name) }
    }
    case 'start-profile':
      inspector.connect()
      await inspector.post('Profiler.enable')
      await inspector.post('Profiler.start')
      return { kind: 'profiling' }
    case 'stop-profile': {
      const { profile } = await inspector.post('Profiler.stop')
      inspector.disconnect()
      const leads = stores.leads()
      const path = `${request.pathPrefix}-${leads ? 'leader' : 'follower'}.cpuprofile`
      writeFileSync(path, JSON.stringify(profile))
      return { kind: 'profiled', path, leads }
    }
  }
}
