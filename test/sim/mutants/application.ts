/** Mutants (deliberate bugs) of what an application uses in its replicas: sessions, a rate limit, a cache, a queue and a scheduled job. */
import type { Mutant } from './mutant.ts'

const counters = 'src/integrations/counters.ts'
const keyv = 'src/integrations/keyv.ts'
const leases = 'src/integrations/shared-leases.ts'
const sessions = 'src/integrations/session-records.ts'
const steady = 'replicas: steady traffic'

export const application: readonly Mutant[] = [
  {
    name: 'session-does-not-slide',
    why: 'a session that is only read ends at its first deadline',
    climate: steady,
    patches: [{ file: sessions, find: 'if (onlyRenews && isRecent(seen) && ', replace: 'if (onlyRenews && ' }],
    breaks: ['a session in use lasts'],
  },
  {
    name: 'renewal-keeps-the-old-lease',
    why: 'the value has a later deadline, but its key ends with the earlier one',
    climate: steady,
    patches: [
      {
        file: leases,
        find: 'const ops = [put(key, text, expiry), ...reads] as const',
        replace: `const keeps = write.conditions !== undefined && when === 'if'
          const ops = [put(key, text, keeps ? { ignoreLease: true } : expiry), ...reads] as const`,
      },
    ],
    breaks: ['a session in use lasts'],
  },
  {
    name: 'touch-writes-old-content',
    why: 'a slow request that only reads undoes the change of another',
    climate: steady,
    patches: [{ file: sessions, find: '{ ...record.value, ...renewal }', replace: '{ ...session, ...renewal }' }],
    breaks: ['a session in use lasts'],
  },
  {
    name: 'session-lasts-twice-as-long',
    why: 'a session that nobody uses stays open beyond its time',
    climate: steady,
    patches: [{ file: sessions, find: 'wallMs() + this.#ttlMs', replace: 'wallMs() + 2 * this.#ttlMs' }],
    breaks: ['an idle session ends'],
  },
  {
    name: 'save-ignores-the-logout',
    why: 'a request that began before the logout writes the session again',
    climate: steady,
    patches: [{ file: sessions, find: "'if', value.ne(destroyed))", replace: "'if')" }],
    breaks: ['a logout is final'],
  },
  {
    name: 'logout-leaves-no-mark',
    why: 'the copy that a running request saves then looks like a new session',
    climate: steady,
    patches: [
      { file: sessions, find: 'await this.#leases.write(write)', replace: 'await this.#space.store.delete(write.key)' },
    ],
    breaks: ['a logout is final'],
  },
  {
    name: 'hits-are-read-then-written',
    why: 'two replicas that count at the same time lose a hit',
    climate: steady,
    patches: [
      {
        file: counters,
        find: 'return { hits: value,',
        replace: 'return { hits: Math.min(value, before + by),',
      },
      {
        file: counters,
        find: 'const nowMs = time.clock.wallMs()',
        replace: `const nowMs = time.clock.wallMs()
          const before = Number((await store.get(this.#windowKey(nowMs)))?.text() ?? 0)`,
      },
    ],
    breaks: ['a window admits no more than its limit'],
  },
  {
    name: 'window-ends-early',
    why: 'the counter is gone before its window is over',
    climate: steady,
    patches: [{ file: counters, find: 'lasting(windowMs)', replace: 'lasting(0.7 * windowMs)' }],
    breaks: ['a window admits no more than its limit'],
  },
  {
    name: 'only-the-lease-ends-an-entry',
    why: 'a shared lease outlasts the deadlines of its keys',
    climate: steady,
    patches: [
      {
        file: 'src/integrations/cache-entries.ts',
        find: '(current?.expiresAtMs ?? Infinity) > this.#clock.wallMs() ? current?.value : undefined',
        replace: 'current?.value',
      },
    ],
    breaks: ['the cache is never stale'],
  },
  {
    name: 'cache-deletes-another-key',
    why: 'the entry stays although its deletion was acknowledged',
    climate: steady,
    patches: [{ file: keyv, find: 'entries.delete(key))', replace: 'entries.delete(name))' }],
    breaks: ['the cache is never stale'],
  },
  {
    name: 'shared-lease-ends-with-its-first-key',
    why: 'the keys that join a lease have later deadlines than its first one',
    climate: steady,
    patches: [
      { file: leases, find: 'leaseMs(write.ttlMs + widthMs)', replace: 'write.ttlMs' },
      { file: leases, find: 'ageMs + ttlMs > lease.ttlMs || ', replace: '' },
    ],
    breaks: ['cache entries last'],
  },
  {
    name: 'all-deadlines-share-a-lease',
    why: 'a session that is renewed stays on a lease that ends before it',
    climate: steady,
    patches: [
      {
        file: leases,
        find: '(Math.floor((this.#clock.wallMs() + write.ttlMs) / widthMs) + 0.5) * widthMs',
        replace: '0',
      },
      { file: leases, find: 'ageMs + ttlMs > lease.ttlMs || ', replace: '' },
    ],
    breaks: ['a session in use lasts'],
  },
  {
    name: 'committed-mail-is-sent-again',
    why: 'a job whose handler fails after its transaction is put back',
    climate: steady,
    patches: [
      { file: 'execution/queues/workers.ts', find: ' || job.isCommitted', replace: '' },
      { file: 'src/queues/attempt.ts', find: 'if (this.isCommitted) {', replace: 'if (false) {' },
    ],
    breaks: ['jobs take effect once'],
  },
  {
    name: 'failed-mail-is-never-retried',
    why: 'a job whose attempt has failed stays in the queue, and holds up its key',
    climate: steady,
    patches: [
      {
        file: 'execution/queues/workers.ts',
        find: 'putBack(after.job, outcome.delayMs)',
        replace: "putBack(after.job, outcome.kind === 'released' ? outcome.delayMs : 1e9)",
      },
    ],
    breaks: ['no job is stranded'],
  },
  {
    name: 'new-runner-repeats-a-time',
    why: 'the successor makes the last run of a replica that has left once more',
    climate: 'replicas: rollout',
    patches: [
      {
        file: 'src/sync/job-plan.ts',
        find: 'const record = { ...withoutRunner(found), schedule }',
        replace: 'return { ...withoutRunner(found), schedule, doneMs: found.doneMs - 1 }\nconst record = found',
      },
    ],
    breaks: ['due times run once'],
  },
  {
    name: 'new-runner-skips-a-time',
    why: 'an orderly rollout costs the job a run',
    climate: 'replicas: rollout',
    patches: [
      {
        file: 'src/sync/job-plan.ts',
        find: '{ ...withoutRunner(found), schedule }',
        replace: '{ ...withoutRunner(found), schedule, doneMs: this.after(found.doneMs) }',
      },
    ],
    breaks: ['due times run once'],
  },
]
