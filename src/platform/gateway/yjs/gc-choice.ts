/**
 * Decides whether a Yjs gateway drops deleted content. A gateway with `--no-gc` stores that choice in the cluster, and all
 * others follow it, because a single fold of theirs would drop the old versions of a document for good.
 */
import { isNitroError, messageOf } from '../../../../base/index.ts'
import type { Logger } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'

/** While this key exists, deleted content is kept. The user `nitro/gateway` may write the keys of its namespace. */
export const noGcKey = 'nitro/gateway/yjs/no-gc'

interface GcChoiceOptions {
  /** The store under the gateway's own identity. */
  readonly store: Pick<Store, 'get' | 'put'>
  /** False for a gateway with `--no-gc`. */
  readonly wantsGc: boolean
  readonly logger: Logger
  readonly onChange: () => void
}

export class GcChoice {
  /** Whether the content of deleted items is dropped, as with the option `gc` of Yjs. False until the cluster has answered. */
  gc = false
  private readonly options: GcChoiceOptions
  private hasWarned = false

  constructor(options: GcChoiceOptions) {
    this.options = options
  }

  /** Resolves with `gc` as the cluster has it now. Throws what the store throws. */
  async read(): Promise<boolean> {
    const { store, wantsGc, onChange } = this.options
    if (!wantsGc) return false
    const stored = await store.get(noGcKey).catch((error: unknown) => {
      // With authentication but no identity, a gateway has no access of its own, and has only its flag to go by.
      if (!isNitroError(error, 'UserEmpty')) throw error
    })
    const isChanged = this.gc !== (stored === undefined)
    this.gc = stored === undefined
    if (isChanged) onChange()
    return this.gc
  }

  /** Reads the cluster's choice, or stores this gateway's. Never rejects: the next tick tries again. */
  async refresh(): Promise<void> {
    const { store, wantsGc, logger } = this.options
    try {
      if (wantsGc) await this.read()
      else if ((await store.get(noGcKey)) === undefined) await store.put(noGcKey, 'true')
    } catch (error) {
      const message = wantsGc
        ? 'deleted content is not dropped for good until the choice of --no-gc can be read from the cluster'
        : 'the choice of --no-gc is not stored in the cluster, so gateways without that flag still drop deleted content'
      if (!this.hasWarned) logger.warn({ key: noGcKey, reason: messageOf(error) }, message)
      this.hasWarned = true
    }
  }
}
