/**
 * Checks the mutual exclusion of a lock independently of the cluster: the holder creates a file, which fails if another
 * holder has it.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type { ReportViolation } from './messages.ts'

const holdMs = 5

/** Creates the file, and removes it after a moment. */
export async function hold(file: string, who: string, wrong: ReportViolation): Promise<void> {
  try {
    writeFileSync(file, who, { flag: 'wx' })
  } catch {
    wrong('locks', `${who} was granted ${file} while ${holderOf(file)} held it`)
    return
  }
  await delay(holdMs)
  rmSync(file, { force: true })
}

function holderOf(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return 'somebody'
  }
}
