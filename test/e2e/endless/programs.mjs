/** Programs whose work never ends, each in another way. */
import { stat } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

function spin() {
  for (;;);
}

const pages = {
  name: 'pages',
  version: 1,
  methods: {
    spin,
    read(tx) {
      for (;;) tx.put('half done', tx.get('key') ?? '')
    },
    async promise() {
      spin()
    },
    allocate() {
      for (const all = []; ;) all.push({ at: all.length })
    },
    quick: () => 'done',
  },
  queries: { search: spin },
}

/** Each of these returns at once, and leaves work behind that never ends. */
const leftovers = {
  async afterAwait() {
    await Promise.resolve()
    spin()
  },
  async chain() {
    for (;;) await Promise.resolve()
  },
  async afterSleep() {
    await sleep(1)
    spin()
  },
  timer: () => setTimeout(spin, 1),
  immediate: () => setImmediate(spin),
  microtask: () => queueMicrotask(spin),
  tick: () => process.nextTick(spin),
  ticks: () => process.nextTick(leftovers.ticks),
  file: () => stat('.', spin),
  allocate: () => Promise.resolve().then(() => pages.methods.allocate()),
}

const late = {
  name: 'late',
  version: 1,
  methods: {
    count(tx, kind) {
      const count = (tx.getRecord('count')?.version ?? 0) + 1
      tx.put('count', String(count))
      leftovers[kind]?.()
      return count
    },
    spin() {
      void leftovers.afterAwait()
      spin()
    },
  },
}

// oxlint-disable-next-line import/no-default-export
export default [pages, late]
