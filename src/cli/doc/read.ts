/** Reads the values of a document of either kind, for `nitrostate doc get`. */
import { isNitroError } from '../../../base/index.ts'
import type { Value } from '../../../base/index.ts'
import { documentKinds } from '../../../execution/index.ts'
import type { RequestOptions, Store } from '../../api/index.ts'
import { requireYjs } from '../require-yjs.ts'

interface DocumentValues {
  /** 0 if there is no such document. */
  readonly createRevision: number
  readonly revision: number
  readonly all: Value
  readonly isYjs: boolean
}

export async function readValues(store: Store, key: string, options: RequestOptions): Promise<DocumentValues> {
  try {
    await using document = await store.doc(key, options)
    return { createRevision: document.createRevision, revision: document.revision, all: document.value(), isYjs: false }
  } catch (error) {
    if (!isNitroError(error, 'UnsupportedFormat') || error.details['kind'] !== documentKinds.yjs) throw error
  }
  await requireYjs('showing a document of Yjs')
  const { valuesOf } = await import('../../platform/gateway/yjs/values.ts')
  const read = await (await store.updates(key)).read(options)
  return { createRevision: read.createRevision, revision: read.revision, all: valuesOf(read), isYjs: true }
}
