/** Mutants (deliberate bugs) of queues. */
import type { Mutant } from './mutant.ts'

export const queues: readonly Mutant[] = [
  {
    name: 'committed-job-runs-again',
    why: 'a job whose handler fails or dies after its transaction is put back',
    climate: 'queues',
    patches: [{ file: 'execution/queues/workers.ts', find: ' || job.isCommitted', replace: '' }],
    breaks: ['jobs take effect once'],
  },
  {
    name: 'unnamed-job-is-done',
    why: 'the jobs of an answer that the worker never used are removed',
    climate: 'queues',
    patches: [{ file: 'execution/queues/workers.ts', find: "?? { kind: 'released',", replace: "?? { kind: 'done'," }],
    breaks: ['queues keep their jobs'],
  },
  {
    name: 'dead-worker-wakes-nobody',
    why: 'idle workers are not told when the deadline of another worker passes',
    climate: 'queues',
    patches: [{ file: 'execution/queues/queue.ts', find: 'this.earliest(tags.deadline)', replace: 'Infinity' }],
    breaks: ['no job is stranded'],
  },
  {
    name: 'new-job-wakes-nobody',
    why: 'idle workers are not told of a job in an empty queue',
    climate: 'queues',
    patches: [{ file: 'execution/queues/queue.ts', find: ' || !this.hadReady', replace: '' }],
    breaks: ['no job is stranded'],
  },
  {
    name: 'retry-loses-its-place',
    why: 'a job that waits for its next attempt lets later jobs of its key pass',
    climate: 'queues',
    patches: [
      {
        file: 'execution/queues/queue.ts',
        find: '  putBack(job: JobRecord, delayMs: number): void {',
        replace: '  putBack(job: JobRecord, delayMs: number): void {\nif (delayMs > 0) this.freeKey(job)',
      },
    ],
    breaks: ['jobs of a key run in order'],
  },
  {
    name: 'close-frees-a-busy-key',
    why: 'a closing worker frees the key of a handler that still runs',
    climate: 'queues',
    patches: [{ file: 'src/queues/worker.ts', find: "'abandoned'", replace: "'released'" }],
    breaks: ['jobs of a key run alone'],
  },
  {
    name: 'cut-off-worker-goes-on',
    why: 'a worker that has lost the cluster does not abort its handlers',
    climate: 'queues',
    patches: [
      {
        file: 'src/queues/worker.ts',
        find: 'if (leftMs <= 0) this.loseAll()',
        replace: 'if (leftMs <= 0) return',
      },
    ],
    breaks: ['jobs of a key run alone'],
  },
  {
    name: 'delayed-jobs-count-as-failed',
    why: 'the count of failed jobs covers other states too',
    climate: 'queues',
    patches: [
      {
        file: 'execution/programs/queue-queries.ts',
        find: 'shown.count(...failed)',
        replace: 'shown.count(delayed[0], failed[1])',
      },
    ],
    breaks: ['counts equal jobs'],
  },
  {
    name: 'priorities-are-alike',
    why: 'jobs with a priority are taken in the order of their arrival',
    climate: 'queues',
    patches: [{ file: 'execution/queues/keys.ts', find: 'sortable(priority)', replace: 'sortable(1)' }],
    breaks: ['urgent jobs run first'],
  },
  {
    name: 'batch-overtakes-urgent-jobs',
    why: 'jobs with a priority are handed out while more urgent ones are due, but still stored as delayed',
    climate: 'queues',
    patches: [
      { file: 'execution/queues/workers.ts', find: '? prioritized : undefined', replace: '? undefined : undefined' },
    ],
    breaks: ['urgent jobs run first'],
  },
  {
    name: 'dead-worker-still-runs',
    why: 'queries ignore the deadlines of workers',
    climate: 'queues',
    patches: [
      { file: 'execution/programs/queue-queries.ts', find: '? logTime : undefined', replace: '? 0 : undefined' },
    ],
    breaks: ['counts equal jobs'],
  },
  {
    name: 'failed-job-loses-its-stack',
    why: 'the stack that a worker reports is not stored',
    climate: 'queues',
    patches: [
      {
        file: 'execution/queues/workers.ts',
        find: 'queue.fail(after.job, stack)',
        replace: 'queue.fail(after.job, undefined)',
      },
    ],
    breaks: ['queues keep their jobs'],
  },
  {
    name: 'worker-overrules-attempts',
    why: 'a job with more attempts than its worker gives fails early',
    climate: 'queues',
    patches: [{ file: 'src/queues/attempt.ts', find: 'options?.maxAttempts || ', replace: '' }],
    breaks: ['jobs get their attempts'],
  },
  {
    name: 'busy-worker-ignores-pause',
    why: 'a paused queue wakes no worker, but gives jobs to one that asks',
    climate: 'queues',
    patches: [{ file: 'execution/queues/workers.ts', find: 'queue.isPaused ? 0 : ', replace: '' }],
    breaks: ['paused queues start no job'],
  },
  {
    name: 'resume-wakes-nobody',
    why: 'idle workers are not told that a pause has ended',
    climate: 'queues',
    patches: [
      {
        file: 'execution/queues/queue.ts',
        find: 'this.hadReady = this.offers(',
        replace: 'this.hadReady = this.hasAny(',
      },
    ],
    breaks: ['no job is stranded'],
  },
]
