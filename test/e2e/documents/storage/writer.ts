/**
 * A test process that writes document changes to a storage folder until it is killed, and prints each change as soon as
 * it is acknowledged. It adopts the change lists that other processes have left, and appends to them.
 */
import { writeSync } from 'node:fs'
import { utf8 } from '../../../../base/index.ts'
import type { ChangeList } from '../../../../src/documents/index.ts'
import { openFolder } from '../../../../src/disk/device.ts'

const [path = '', label = ''] = process.argv.slice(2)
const storage = await openFolder(path)
const lists: ChangeList[] = []
writeSync(1, 'open\n')
for (let number = 0; ; number++) {
  const name = `note ${number % 3}`
  if (number % 10 === 0) lists.push(...(await storage.takeOver(name)))
  if (number % 50 === 0) lists.push(await storage.begin(name))
  const item = `${label}-${number}`
  await lists[number % lists.length]?.append(utf8(item))
  writeSync(1, `${item}\n`)
}
