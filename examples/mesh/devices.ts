/** Two devices share a list without a cluster. One is switched off for a while, and catches up when it is back. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect, type LiveDocument } from 'nitrostate'
import { openMesh } from 'nitrostate/mesh'

const folder = await mkdtemp(join(tmpdir(), 'shed-'))

/** Each device would be a process on a machine of its own. */
async function switchOn(label: string, others: string[]) {
  const mesh = await openMesh({ name: 'shed', label, listen: '127.0.0.1:0', join: others })
  const client = await connect({ endpoints: [], storage: join(folder, label), mesh })
  const list = await client.store.doc('shopping')
  return { address: mesh.address, list, switchOff: () => client.close().then(() => mesh.close()) }
}

function write(list: LiveDocument, words: string): void {
  list.change((doc) => doc.text('body').insert(doc.text('body').length, words))
}

/** Resolves with the text as soon as it contains `word`. */
function textWith(list: LiveDocument, word: string): Promise<string> {
  return new Promise((resolve) => {
    const look = (): void => {
      const text = list.text('body').toString()
      if (text.includes(word)) resolve(text)
    }
    list.on('change', look)
    look()
  })
}

const laptop = await switchOn('laptop', [])
let phone = await switchOn('phone', [laptop.address])
write(phone.list, 'nails')
console.log(`the laptop reads: ${await textWith(laptop.list, 'nails')}`)

await phone.switchOff()
write(laptop.list, ', glue')
phone = await switchOn('phone', [laptop.address])
console.log(`the phone is back, and reads: ${await textWith(phone.list, 'glue')}`)

await Promise.all([laptop.switchOff(), phone.switchOff()])
await rm(folder, { recursive: true })
