/** The quotas, disk and memory of a store's cluster, for code that is given nothing but the store. */
import { type Headrooms, decodeHeadrooms, headroomQuestion } from '../api/codec.ts'
import type { SettingsAdmin, Store } from '../api/index.ts'
import { hostOf } from './host.ts'
import { createSettingsAdmin } from './settings.ts'

export interface StoreSpace extends Pick<SettingsAdmin, 'settings' | 'usage'> {
  /** Undefined if the member is too old to say. */
  headrooms(): Promise<Headrooms>
}

/** Undefined for a store of another make, which cannot be asked. */
export function spaceOf(store: Store): StoreSpace | undefined {
  const { engine } = hostOf(store)
  if (engine === undefined) return undefined
  return {
    ...createSettingsAdmin(engine),
    // Members differ in their answers, so a client that compares or verifies them must ask only one.
    headrooms: () =>
      engine.query('nitro cluster', 'usage', headroomQuestion, { consistency: 'committed' }).then(decodeHeadrooms),
  }
}
