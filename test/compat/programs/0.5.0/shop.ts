/** All the data that the programs of this folder store, with the flags of 0.5.0 on or off. */
import { ok } from 'node:assert'
import { until } from '../0.2.0/engine/output.ts'
import type { Context, Subject } from '../0.3.0/state/subject.ts'
import { caches } from './state/caches.ts'
import { erasure } from './state/erasure.ts'
import { expiringKeys } from './state/expiring-keys.ts'
import { limits } from './state/limits.ts'
import { queues } from './state/queues.ts'
import { sessions } from './state/sessions.ts'
import { streams } from './state/streams.ts'

const withoutFlags = [sessions, caches, limits, streams, expiringKeys]
const withFlags = [queues, erasure]
const all = [...withoutFlags, ...withFlags]

async function take(step: keyof Subject, subjects: readonly Subject[], context: Context): Promise<void> {
  for (const subject of subjects) await subject[step](context)
}

/** Stores all that the flags up to `lastFlag` allow. A new node switches them on shortly after it is ready. */
export async function write(context: Context, lastFlag: number): Promise<void> {
  await until('the flags are on', () => context.node.status().active.includes(`flag ${lastFlag}`))
  await take('write', lastFlag < 26 ? withoutFlags : all, context)
}

/**
 * Prints what is stored. Where the flags were off, it then stores the rest, which switches them on, so the output is the same either way.
 * It goes on working with all flags of the build that runs it.
 */
export async function readAndExtend(context: Context): Promise<void> {
  await take('read', withoutFlags, context)
  if (!context.node.status().active.includes('flag 26')) await take('write', withFlags, context)
  await take('read', withFlags, context)
  ok(!context.node.status().active.includes('flag 27'), 'what 0.5.0 could do has switched a later flag on')
  await context.node.admin.finishUpgrade()
  console.log('-- work goes on')
  await take('extend', all, context)
}

export function read(context: Context): Promise<void> {
  return take('read', all, context)
}
