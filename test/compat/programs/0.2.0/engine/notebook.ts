/** What a device does with its documents, in Node and in a web page alike. */
import type { Client } from 'nitrostate'
import { print, until } from './output.ts'
import { append, contents, fill, revise, summary } from './values.ts'

/** The last words that {@link writeOffline} writes into each document. */
export const unsent = [' Unsent in the first.', ' Unsent in the second.', ' Unsent in the new one.'] as const

/** Writes documents that the cluster gets. `other` has no storage, so its document reaches the device by `keepDocs` alone. */
export async function writeOnline(device: Client, other: Client): Promise<void> {
  for (const key of ['notes/edited', 'notes/left']) {
    await using doc = await device.store.doc(key)
    await doc.change(fill).anchored()
  }
  await using foreign = await other.store.doc('shared/kept')
  await foreign.change(append('From somebody else.')).anchored()
  await using kept = device.store.keepDocs({ prefix: 'shared/' })
  await kept.fresh
}

/** Changes two stored documents and begins a third, while there is no cluster. The documents stay open. */
export async function writeOffline(device: Client): Promise<void> {
  const edited = await device.store.doc('notes/edited')
  edited.change(revise)
  edited.change(append(unsent[0]))
  const left = await device.store.doc('notes/left')
  left.change(append(unsent[1]))
  const begun = await device.store.doc('notes/begun', { initial: append('Initial.'), timeoutMs: 500 })
  begun.change(append(unsent[2]))
}

/** Prints what the device has without a cluster, and makes one more change. It does not open `notes/left`. */
export async function readOffline(device: Client): Promise<void> {
  const edited = await device.store.doc('notes/edited')
  print('offline notes/edited', contents(edited))
  print('it has unsent changes', edited.open > 0)
  print('offline notes/begun', summary(await device.store.doc('notes/begun')))
  print('offline shared/kept', summary(await device.store.doc('shared/kept')))
  edited.change(append(' Later.'))
}

/** Prints what the cluster has once the device has sent everything, also for the document that nobody has opened. */
export async function readOnline(other: Client): Promise<void> {
  const endings = { 'notes/edited': ' Later.', 'notes/left': unsent[1], 'notes/begun': unsent[2] }
  for (const [key, ending] of Object.entries(endings)) {
    await using doc = await other.store.doc(key)
    await until(`the unsent changes of ${key} arrive`, () => doc.text('body').toString().endsWith(ending))
    print(`the cluster's ${key}`, summary(await doc.read()))
  }
}
