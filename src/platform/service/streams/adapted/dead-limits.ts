/** Raises the retention of dead letters on an adapter to that of their stream, except limits that were set for them. */
import type { StreamSettings } from '../../../../api/index.ts'
import type { StoredStream, StreamAdapter } from '../adapter.ts'
import { defaultSettings } from './logs.ts'
import { SharedValue } from './shared-value.ts'

const limits = ['retainBytes', 'retainMs'] as const
type Limit = (typeof limits)[number]

/**
 * The values of a limit that nobody has chosen; without a record, that is its default. A limit that an older release
 * or an operator has set is thus recognized too. They are texts, because JSON has no Infinity.
 */
function inheritedValues(adapter: StreamAdapter, dead: StoredStream, limit: Limit): SharedValue<readonly string[]> {
  return new SharedValue(adapter, dead, `inherited.${limit}`)
}

/** Notes that these limits were set for the dead letters themselves. */
export async function stopInheriting(
  adapter: StreamAdapter,
  dead: StoredStream,
  given: Partial<StreamSettings>,
): Promise<void> {
  for (const limit of limits.filter((one) => given[one] !== undefined)) {
    await inheritedValues(adapter, dead, limit).update((values) => (values?.length === 0 ? undefined : []))
  }
}

export async function inheritLimits(adapter: StreamAdapter, dead: StoredStream, origin: StoredStream): Promise<void> {
  for (const limit of limits) {
    const [has, wanted] = [dead[limit], origin[limit]]
    if (has === undefined || wanted === undefined || wanted <= has) continue
    // Both values count, in case the change fails.
    const noted = await inheritedValues(adapter, dead, limit).update((values = [String(defaultSettings[limit])]) =>
      values.includes(String(has)) ? [has, wanted].map(String) : undefined,
    )
    if (noted !== undefined) await adapter.retain(dead, { [limit]: wanted })
  }
}
