/** Raises the size limit of dead letters on an adapter to that of their stream, unless one was set for them. */
import type { StoredStream, StreamAdapter } from '../adapter.ts'
import { defaultSettings } from './logs.ts'
import { SharedValue } from './shared-value.ts'

/**
 * The values of the limit that nobody has chosen; without a record, that is its default. A limit that was set
 * in another way, as by an operator, is thus recognized too. They are texts, because JSON has no Infinity.
 */
function inheritedValues(adapter: StreamAdapter, dead: StoredStream): SharedValue<readonly string[]> {
  return new SharedValue(adapter, dead, 'inherited.retainBytes')
}

/** Notes that a size limit was set for the dead letters themselves. */
export async function stopInheriting(adapter: StreamAdapter, dead: StoredStream): Promise<void> {
  await inheritedValues(adapter, dead).update((values) => (values?.length === 0 ? undefined : []))
}

export async function hasInheritedSize(adapter: StreamAdapter, dead: StoredStream): Promise<boolean> {
  const { value: values = [String(defaultSettings.retainBytes)] } = await inheritedValues(adapter, dead).load()
  return values.includes(String(dead.retainBytes))
}

export async function inheritSizeLimit(
  adapter: StreamAdapter,
  dead: StoredStream,
  origin: StoredStream,
): Promise<void> {
  const { retainBytes } = origin
  if (retainBytes <= dead.retainBytes) return
  // Both values count, in case the change fails.
  const noted = await inheritedValues(adapter, dead).update((values = [String(defaultSettings.retainBytes)]) =>
    values.includes(String(dead.retainBytes)) ? [dead.retainBytes, retainBytes].map(String) : undefined,
  )
  if (noted !== undefined) await adapter.retain(dead, { retainBytes })
}
