/** Sound adapters pass the conformance suites for broadcasts and streams. */
import { describe, expect, test } from 'vitest'
import { suiteOf } from './suites.ts'

describe.each(['streams', 'broadcasts'] as const)('%s in memory', (kind) => {
  for (const [name, run] of suiteOf(kind)) test(name, () => expect(run()).resolves.toBeUndefined())
})
