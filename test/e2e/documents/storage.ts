/** Tests document storage on devices: a folder whose writing processes are killed, and IndexedDB in a browser. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from '../../../base/index.ts'
import { openFolder } from '../../../src/disk/device.ts'
import { atExit, expect, root, sleep } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { casesInBrowser } from './storage/browser.ts'

const writers = 4
const lives = 5

/** Runs writers in sequence, and kills each while it writes. Returns the changes that the storage acknowledged. */
async function killedWriters(path: string, slot: number): Promise<string[]> {
  const promised: string[] = []
  for (let life = 0; life < lives; life++) {
    const args = [...process.execArgv, join(root, 'test/e2e/documents/storage/writer.ts'), path, `${slot}.${life}`]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    const end = atExit(() => void child.kill('SIGKILL'))
    const closed = once(child, 'close')
    const told: string[] = []
    child.stdout.setEncoding('utf8').on('data', (part: string) => told.push(part))
    await Promise.race([once(child.stdout, 'data'), closed])
    await Promise.race([sleep(200 + Math.random() * 800), closed])
    end()
    await closed
    expect(child.signalCode === 'SIGKILL', () => `writer ${slot}.${life} ended by itself: ${told.join('').slice(-99)}`)
    // The text after the last newline is incomplete.
    promised.push(...told.join('').split('\n').slice(1, -1))
  }
  return promised
}

export async function storage(report: Report, _cluster: Cluster, directory: string): Promise<void> {
  report.section('where devices keep documents')
  await report.check('processes that are killed lose no change, and none gets into two lists', async () => {
    const path = join(directory, 'notes')
    const slots = Array.from({ length: writers }, (_, slot) => killedWriters(path, slot))
    const promised = (await Promise.all(slots)).flat()
    const storage = await openFolder(path)
    const found: string[] = []
    for (const name of await storage.left()) {
      for (const list of await storage.takeOver(name)) found.push(...(await list.items()).map((item) => text(item)))
    }
    await storage.close()
    const there = new Set(found)
    const lost = promised.filter((item) => !there.has(item))
    expect(lost.length === 0, () => `${lost.length} of ${promised.length} are lost: ${lost.slice(0, 9).join(' ')}`)
    expect(there.size === found.length, () => `${found.length - there.size} are there twice`)
    expect(promised.length > writers * lives, () => `only ${promised.length} changes`)
    return `${promised.length} changes, ${writers * lives} kills`
  })

  for (const [name, failure] of await casesInBrowser(directory)) {
    await report.check(name, () => expect(failure === '', failure))
  }
}
