/** A user's own adapter is named by an address, and passes the conformance suite. */
import { fileURLToPath } from 'node:url'
import { createApp } from 'nitrostate/service'
import { testRecords } from 'nitrostate/service/conformance'
import { print } from '../../0.2.0/engine/output.ts'
import { memoryRecords } from './memory-records.ts'

export async function adapters(): Promise<void> {
  const adapter = encodeURIComponent(fileURLToPath(new URL('memory-records.js', import.meta.url)))
  await using app = createApp({ records: `memory://ada:secret@a:1,b:2?adapter=${adapter}` })
  await app.records<string>('notes').put('first', 'in memory')
  print('record', (await app.records<string>('notes').get('first'))?.value)

  const tests: (() => Promise<void>)[] = []
  const store = memoryRecords()
  testRecords(
    (_name, run) => tests.push(run),
    () => store,
  )
  for (const run of tests) await run()
  print('the adapter conforms', tests.length > 0)
}
