/**
 * A test process that emulates many users, each typing into a separate document. Every change is sent to the log on its
 * own.
 */
import { connect } from 'nitrostate'
import type { LiveDocument } from 'nitrostate'
import { answer } from '../answering.ts'

/** The process's argument, as JSON. */
export interface TypistsOptions {
  readonly endpoints: readonly string[]
  /** The key prefix of the documents. */
  readonly prefix: string
  readonly documents: number
}

/** Make `each` changes in every document, and reply with the number of revisions that they got. */
export interface TypistsCommand {
  readonly each: number
}

const { endpoints, prefix, documents: count } = JSON.parse(process.argv[2] ?? '{}') as TypistsOptions
const client = await connect({ endpoints })
const documents = await Promise.all(Array.from({ length: count }, (_, at) => client.store.doc(`${prefix}/${at}`)))

/** Changes that were sent together, or twice, have one revision. */
async function type(document: LiveDocument, changes: number): Promise<number> {
  const revisions = new Set<number>()
  for (let made = 0; made < changes; made++) {
    const receipt = document.change((doc) => doc.text('text').insert(made, 'a'))
    revisions.add((await receipt.anchored()).revision)
  }
  return revisions.size
}

answer<TypistsCommand>(async ({ each }) => {
  const updates = await Promise.all(documents.map((document) => type(document, each)))
  return updates.reduce((sum, some) => sum + some, 0)
})
