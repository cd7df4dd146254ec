/** Calls of a dashboard that is read-only. */
import { NitroError } from '../../../../../base/index.ts'
import { whenThere } from '../../../service/gateway.ts'
import type { Finder } from '../../../service/gateway.ts'

/** Finds endpoints with `reads` alone. Every call of a door begins with finding its endpoint. */
export function readsOnly(targets: Finder): Finder {
  return {
    find: (path, named, asker) =>
      whenThere(targets.find(path, named, asker), (target) => {
        if (target.about.reads) return target
        const message = `this dashboard is read-only, and ${target.service}.${target.endpoint} is not marked with reads`
        throw new NitroError('PermissionDenied', message)
      }),
  }
}
