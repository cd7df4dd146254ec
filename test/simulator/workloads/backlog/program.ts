/** A small queue as a stored procedure, for the simulator. Its second version marks `work` and has a short history, which 0.5.0 lacks. */
import { text } from '../../../../base/index.ts'
import { ProgramError, defineProgram, mayExceedQuota, recordsOf } from '../../../../execution/index.ts'
import type { Program, Transaction } from '../../../../execution/index.ts'

const within = (folder: string) => ({ start: `backlog/${folder}/`, end: `backlog/${folder}0` })
const waitingKey = (job: number): string => `backlog/waiting/${String(job).padStart(6, '0')}`

function increment(tx: Transaction, key: string): number {
  const before = tx.get(key)
  const sum = (before === undefined ? 0 : Number(text(before))) + 1
  tx.put(key, String(sum))
  return sum
}

function add(tx: Transaction, count: number): void {
  for (let left = count; left > 0; left--) tx.put(waitingKey(increment(tx, 'backlog/added')), '')
}

/** Finishes the oldest jobs, and keeps two keys for each. Returns how many there were. */
function work(tx: Transaction, { count, resultBytes }: { count: number; resultBytes: number }): number {
  for (let done = 0; done < count; done++) {
    const [first] = tx.range({ ...within('waiting'), limit: 1 })
    if (first === undefined) return done
    const job = increment(tx, 'backlog/taken')
    if (text(first.key) !== waitingKey(job))
      throw new ProgramError('OutOfOrder', `${text(first.key)} is not job ${job}`)
    tx.delete(first.key)
    tx.put(`backlog/done/${job}`, '')
    tx.put(`backlog/done/${job}/result`, 'x'.repeat(resultBytes))
  }
  return count
}

function clear(tx: Transaction): void {
  for (const { key } of recordsOf(tx, within('done'))) tx.delete(key)
}

export const unmarkedBacklog: Program = defineProgram({ name: 'backlog', version: 1, methods: { add, work, clear } })

export const markedBacklog: Program = defineProgram({
  name: 'backlog',
  version: 2,
  shortHistory: ['backlog/'],
  methods: { add, work: mayExceedQuota(work), clear },
})
