/** A node with an app, and all the data that the programs of this folder store in it. */
import { dirname } from 'node:path'
import { openNode } from 'nitrostate'
import type { NodeOptions } from 'nitrostate'
import { createApp } from 'nitrostate/service'
import { logger } from '../0.2.0/engine/members.ts'
import type { Context, Subject } from '../0.3.0/state/subject.ts'
import { caches } from './state/caches.ts'
import { expiringKeys } from './state/expiring-keys.ts'
import { limits } from './state/limits.ts'
import { queues } from './state/queues.ts'
import { schedules } from './state/schedules.ts'
import { sessions } from './state/sessions.ts'

const subjects = [schedules, sessions, caches, limits, queues, expiringKeys]

export async function takeSteps(context: Context, ...steps: readonly (keyof Subject)[]): Promise<void> {
  for (const step of steps) for (const subject of subjects) await subject[step](context)
}

export async function withNode(
  options: NodeOptions & { readonly dataDir: string },
  use: (context: Context) => Promise<void>,
): Promise<void> {
  const { dataDir } = options
  await using node = await openNode({ timeoutMs: 60_000, logger, ...options })
  await node.ready()
  await using app = createApp({ name: 'shop', cluster: node, timeoutMs: 60_000, drainMs: 100, logger })
  await use({ node, app, dataDir, directory: dirname(dataDir) })
}
