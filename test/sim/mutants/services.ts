/** Mutants (deliberate bugs) of service calls between apps. */
import type { Mutant } from './mutant.ts'

const claimFile = 'src/platform/service/idempotency/claim.ts'
const onceFile = 'src/platform/service/idempotency/create.ts'

/** Broken services. */
export const services: readonly Mutant[] = [
  {
    name: 'retries-maybe',
    why: 'a call that may have run is made again, although it is not idempotent and has no key',
    climate: 'services',
    patches: [
      {
        file: 'src/platform/service/call/retry-policy.ts',
        find: 'error.retryable && mayRunTwice ?',
        replace: 'error.retryable && mayRunTwice !== undefined ?',
      },
    ],
    breaks: ['calls run at most once'],
  },
  {
    name: 'serves-after-drain',
    why: 'an instance that drains closes its links without waiting until callers know, so it loses the calls that are on their way',
    climate: 'services',
    patches: [
      {
        file: 'src/platform/service/wire/server-connection.ts',
        find: "    this.drainState = 'asked'\n    this.sendQueue.signal(serviceFrames.drain)\n",
        replace:
          "    this.drainState = 'asked'\n    this.sendQueue.signal(serviceFrames.drain)\n" +
          "    this.options.scheduler.endOfTurn(() => ((this.drainState = 'done'), this.leaveIfIdle()))\n",
      },
    ],
    breaks: ['restarts fail no call'],
  },
  {
    name: 'answers-before-the-claim',
    why: 'a keyed call runs and is answered while its claim is still on the way to the log, so others with the key run, too',
    climate: 'services',
    patches: [
      {
        file: onceFile,
        find: '        placed = await store.putIfAbsent(key, encodeRecord(record), { lease: slot.lease })\n',
        replace:
          '        store.putIfAbsent(key, encodeRecord(record), { lease: slot.lease }).catch(() => undefined)\n' +
          '        placed = { succeeded: true, revision: 0 } as ConditionalResult\n',
      },
      {
        file: claimFile,
        find: '.if(testOf(key).mod.eq(revision)).then(',
        replace: '.if(...(revision === 0 ? [] : [testOf(key).mod.eq(revision)])).then(',
      },
    ],
    breaks: ['keyed effects are there once'],
  },
  {
    name: 'answers-before-the-effect',
    why: 'a keyed call is answered while its transaction is still on the way to the log, where it may not arrive',
    climate: 'services',
    patches: [
      {
        file: claimFile,
        find: '=> this.commit(userTxn, result, options))\n',
        replace:
          '=> {\n    this.commit(userTxn, result, options).catch(() => undefined)\n' +
          '    return Promise.resolve({ succeeded: true, results: [], revision: 0 })\n  })\n',
      },
      {
        file: onceFile,
        find: 'return await claim.storeResponse(answer).catch(',
        replace: 'return await Promise.resolve(answer).catch(',
      },
    ],
    breaks: ['keyed effects are there once'],
  },
]
