/** A node whose keys were changed by mistake. */
import { openRevertNode } from './revert-node.ts'

/** A node on which one key of `a/` was deleted, one changed, one created and one left alone after revision `rev`. */
export async function afterMistake() {
  const on = await openRevertNode()
  const rev = await on.fill({ 'a/changed': 'old', 'a/deleted': 'old', 'a/same': 'old', a0: 'old' })
  await on.store.delete('a/deleted')
  await on.fill({ 'a/changed': 'new', 'a/created': 'new', a0: 'new' })
  return { ...on, rev }
}
