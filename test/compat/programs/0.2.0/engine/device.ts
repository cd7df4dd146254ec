/**
 * Documents in a device's folder: `device.js MODE DIRECTORY ADDRESS`.
 *
 *   close, kill   writes with a cluster and then without it, and ends in this way with unsent changes
 *   read          prints what the device has offline, starts the cluster, and prints what arrives there
 */
import { join } from 'node:path'
import { connect } from 'nitrostate'
import { closeMembers, hasWritten, kill, openMembers } from './members.ts'
import { readOffline, readOnline, unsent, writeOffline, writeOnline } from './notebook.ts'
import { until } from './output.ts'

const [mode = '', directory = '', ...endpoints] = process.argv.slice(2)
const storage = join(directory, 'device')

await (mode === 'read' ? read() : write())

async function write(): Promise<void> {
  const members = await openMembers(directory, endpoints)
  const [online, other] = [await connect({ endpoints, storage }), await connect({ endpoints })]
  await writeOnline(online, other)
  await Promise.all([online.close(), other.close()])
  await closeMembers(members)

  const offline = await connect({ endpoints, storage, timeoutMs: 500 })
  await writeOffline(offline)
  if (mode === 'close') return offline.close()
  await until('the device has written the changes', () => unsent.every((words) => hasWritten(storage, words)))
  kill()
}

async function read(): Promise<void> {
  const device = await connect({ endpoints, storage })
  await readOffline(device)
  const members = await openMembers(directory, endpoints)
  const other = await connect({ endpoints })
  await readOnline(other)
  await Promise.all([device.close(), other.close()])
  await closeMembers(members)
}
