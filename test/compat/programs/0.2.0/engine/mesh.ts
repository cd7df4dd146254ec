/**
 * The folders of two devices in a mesh that have never seen a cluster: `mesh.js MODE DIRECTORY ADDRESS`.
 *
 *   close, kill   both write together and then apart, and end in this way
 *   read          prints what each has alone, what they have after meeting, and what one of them brings into a new cluster
 */
import { join } from 'node:path'
import { connect } from 'nitrostate'
import type { LiveDocument } from 'nitrostate'
import { openMesh } from 'nitrostate/mesh'
import { closeMembers, hasWritten, kill, openMembers } from './members.ts'
import { print, until } from './output.ts'
import { append, contents, fill, revise, summary } from './values.ts'

interface Device {
  readonly note: LiveDocument
  readonly address: string
  close(): Promise<void>
}

const [mode = '', directory = '', ...addresses] = process.argv.slice(2)
const key = 'notes/shed'

await (mode === 'read' ? read() : write())

async function openDevice(name: string, neighbours: string[] = [], endpoints: string[] = []): Promise<Device> {
  const mesh = await openMesh({ name: 'shed', listen: '127.0.0.1:0', join: neighbours })
  const client = await connect({ endpoints, storage: join(directory, name), mesh })
  return {
    note: await client.store.doc(key),
    address: mesh.address,
    async close() {
      await client.close()
      await mesh.close()
    },
  }
}

function hasEdits(note: LiveDocument, count: number): Promise<void> {
  return until(`${count} edits arrive`, () => Number(note.counter('edits').value) >= count)
}

async function write(): Promise<void> {
  const ann = await openDevice('ann')
  const ben = await openDevice('ben', [ann.address])
  ann.note.change(fill)
  await hasEdits(ben.note, 1)
  ben.note.change(revise)
  await hasEdits(ann.note, 2)
  await ben.close()

  const benAlone = await openDevice('ben')
  ann.note.change(append(' Only Ann has this.'))
  benAlone.note.change((doc) => {
    doc.text('body').insert(0, 'Only Ben has this. ')
    doc.counter('edits').add(1)
  })
  if (mode === 'close') {
    await Promise.all([ann.close(), benAlone.close()])
    return
  }
  await until("Ann's device has written", () => hasWritten(join(directory, 'ann'), 'Only Ann has this.'))
  await until("Ben's device has written", () => hasWritten(join(directory, 'ben'), 'Only Ben has this.'))
  kill()
}

async function read(): Promise<void> {
  for (const name of ['ann', 'ben']) {
    const device = await openDevice(name)
    print(`${name} alone`, contents(device.note))
    await device.close()
  }

  const ann = await openDevice('ann')
  const ben = await openDevice('ben', [ann.address])
  await hasEdits(ben.note, 4)
  ben.note.change(append(' Later.'))
  await hasEdits(ann.note, 5)
  print('together', [summary(ann.note), summary(ben.note)])
  await Promise.all([ann.close(), ben.close()])

  const members = await openMembers(directory, addresses)
  const online = await openDevice('ann', [], addresses)
  const note = await members[0].store.doc(key)
  await hasEdits(note, 5)
  // The member may relay the edits before they are committed.
  await until('the edits are committed', async () => Number((await note.read()).counter('edits').value) >= 5)
  print('in the cluster', contents(await note.read()))
  await Promise.all([note.close(), online.close()])
  await closeMembers(members)
}
