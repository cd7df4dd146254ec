/**
 * Tests clients that trust no member, on BFT clusters with TLS in which one real member lies. Each part starts its own
 * cluster. `requests` needs Debian's `chromium`.
 *
 * Name parts to run only those. `--short` is the quick run for every change, with fewer requests and attempts.
 */
import { join } from 'node:path'
import { chosenParts, main } from './harness/index.ts'
import type { Report } from './harness/index.ts'
import { forgery } from './receipts/forgery.ts'
import { keys } from './receipts/keys.ts'
import { offline } from './receipts/offline.ts'
import { operators } from './receipts/operators.ts'
import { requests } from './receipts/requests.ts'

type Part = (report: Report, directory: string, isShort: boolean) => Promise<void>

const parts: Readonly<Record<string, Part>> = { requests, forgery, operators, keys, offline }

const { chosen, isShort } = chosenParts('receipts', parts)
await main('receipts', async ({ report, directory }) => {
  for (const [name, run] of chosen) await run(report, join(directory, name), isShort)
})
