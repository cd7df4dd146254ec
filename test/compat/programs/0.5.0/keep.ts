/**
 * `keep.js die DIR` stores what 0.5.0 has added in two nodes, one with the flags 24 to 26 and one without, saves a backup of each, and is
 * killed before any flush. `keep.js read DIR` prints what all four hold. It adds to `../0.1.0/keep.ts`, and may use the same directory.
 */
import { join } from 'node:path'
import { restoreSnapshot, saveSnapshot } from 'nitrostate'
import { kill, neverFlush } from '../0.2.0/engine/members.ts'
import type { Context } from '../0.3.0/state/subject.ts'
import { withNode } from '../0.4.0/shop.ts'
import { read, readAndExtend, write } from './shop.ts'

const [mode = 'read', parent = 'kept'] = process.argv.slice(2)
const memberIn = (folder: string) => ({ name: 'n1', listen: '127.0.0.1:0', dataDir: join(parent, 'fifth', folder) })

if (mode === 'die') {
  await withNode({ ...memberIn('flags-off'), sizes: neverFlush, flagsUpTo: 23 }, async (context) => {
    await writeAndSave(context, 23)
    await withNode({ ...memberIn('flags-on'), sizes: neverFlush }, (other) => writeAndSave(other, 26).then(kill))
  })
}
for (const folder of ['flags-on', 'flags-off']) {
  const [original, restored] = [memberIn(folder), memberIn(`${folder}-restored`)]
  await restoreSnapshot({ ...restored, file: `${original.dataDir}.snap` })
  for (const [form, member] of Object.entries({ log: original, backup: restored })) {
    console.log(`-- the ${form} of the node ${folder}`)
    await withNode(member, (context) => readAndExtend(context).then(() => read(context)))
  }
}

async function writeAndSave(context: Context, lastFlag: number): Promise<void> {
  await write(context, lastFlag)
  await saveSnapshot(context.node, `${context.dataDir}.snap`)
}
