/** Lists the folders in a range of keys, at a cost that does not depend on the number of keys in them. */
import { latin1, prefixEnd } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'
import { committed } from '../session/current-user.ts'
import { overlap, rangeOf, successor } from './keys.ts'
import type { Span } from './keys.ts'

const keysPerRead = 32

/** `folder` matches the prefix of a key that is its folder. Keys that it does not match are passed over. */
export async function readFolders(
  store: Pick<Store, 'range'>,
  span: Span,
  folder: RegExp,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const folders = new Set<string>()
  for (let rest: Span | undefined = span; rest !== undefined;) {
    const page = await store.range({ ...rangeOf(rest), ...committed, keysOnly: true, limit: keysPerRead, signal })
    let start: string | undefined
    for (const entry of page.entries) {
      const key = latin1(entry.key)
      const found = folder.exec(key)?.[0]
      if (found !== undefined) folders.add(found)
      start = found === undefined ? successor(key) : prefixEnd(found)
    }
    rest = page.more && start !== undefined ? overlap(span, { start, end: undefined })[0] : undefined
  }
  return [...folders]
}
