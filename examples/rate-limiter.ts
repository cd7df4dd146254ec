import { ProgramError, defineProgram, openNode } from 'nitrostate'

/** A token bucket for each user: it holds `limit` tokens, and refills completely in `perMs`. */
type Take = { readonly who: string; readonly limit: number; readonly perMs: number }

const limiter = defineProgram({
  name: 'limiter',
  version: 1,
  methods: {
    /** Returns 0 when the call is allowed, else how many milliseconds to wait. */
    take(tx, { who, limit, perMs }: Take) {
      if (typeof who !== 'string' || !(limit >= 1) || !(perMs >= 1)) throw new ProgramError('BadArguments')
      const key = `limiter/${who}`
      const record = tx.getRecord(key)
      // The only state is the time at which the bucket will be full again.
      const freeAt = record === undefined ? 0 : Number(new TextDecoder().decode(record.value))
      const next = Math.max(freeAt, tx.logTime) + perMs / limit
      const waitMs = Math.ceil(next - perMs - tx.logTime)
      if (waitMs > 0) return waitMs
      tx.put(key, String(next), { ttlMs: Math.ceil(perMs) })
      return 0
    },
  },
})

await using node = await openNode({ programs: [limiter] })
const take = (): Promise<number> => node.programs.limiter.take({ who: 'ada', limit: 5, perMs: 10_000 })

const answers = await Promise.all(Array.from({ length: 8 }, take))
console.log(`${answers.filter((waitMs) => waitMs === 0).length} of 8 allowed`)
for (let waitMs = await take(); waitMs > 0; waitMs = await take()) {
  await new Promise((resolve) => setTimeout(resolve, waitMs))
}
console.log('allowed after a wait')
