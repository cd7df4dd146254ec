/** Restricts a read-only dashboard to the service endpoints that are marked with `reads`. */
import { NitroError } from '../../../../../base/index.ts'
import { andThen } from '../../../service/gateway.ts'
import type { TargetFinder } from '../../../service/gateway.ts'

/** Rejects endpoints without `reads`. Every call resolves its endpoint first, so none can bypass this. */
export function readsOnly(targets: TargetFinder): TargetFinder {
  return {
    find: (path, named, asker) =>
      andThen(targets.find(path, named, asker), (target) => {
        if (target.about.reads) return target
        const message = `this dashboard is read-only, and ${target.service}.${target.endpoint} is not marked with reads`
        throw new NitroError('PermissionDenied', message)
      }),
  }
}
