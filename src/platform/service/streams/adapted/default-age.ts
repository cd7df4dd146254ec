/**
 * Takes the default `retainMs` away from an adapter's system, which would drop events that a group has not handled. The
 * apps apply it instead (`retention.ts`). A period that somebody has set stays with the system.
 */
import type { StoredStream, StreamAdapter } from '../adapter.ts'
import { defaultSettings } from './logs.ts'
import { SharedValue } from './shared-value.ts'

function ageValue(adapter: StreamAdapter, stream: StoredStream): SharedValue<'set' | 'default'> {
  return new SharedValue(adapter, stream, 'retainMs')
}

export async function noteSetAge(adapter: StreamAdapter, stream: StoredStream): Promise<void> {
  await ageValue(adapter, stream).update((age) => (age === 'set' ? undefined : 'set'))
}

export async function takeOverDefaultAge(adapter: StreamAdapter, stream: StoredStream): Promise<void> {
  if (stream.retainMs !== defaultSettings.retainMs) return
  const noted = await ageValue(adapter, stream).update((age) => (age === 'set' ? undefined : 'default'))
  if (noted !== undefined) await adapter.retain(stream, { retainMs: Infinity })
}

export async function isAgeTakenOver(adapter: StreamAdapter, stream: StoredStream): Promise<boolean> {
  return stream.retainMs === Infinity && (await ageValue(adapter, stream).load()).value === 'default'
}
