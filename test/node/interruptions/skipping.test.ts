/** A call that never ends is skipped by all members of a virtual cluster. */
import { describe, expect, test } from 'vitest'
import { interrupted, started } from './world.ts'

describe.each([
  ['raft', 3],
  ['bft', 4],
] as const)('on %s', (consensus, size) => {
  test('endless calls are skipped on all members, and the commands between them apply', async () => {
    const { all, call, expectConverged, isCounted, lines, runs } = await started(consensus, size)
    const answers = await all.answer(Promise.all([call('quick'), call(), call(), call('quick'), call()]))
    expect(answers).toMatchObject(['done', interrupted, interrupted, 'done', interrupted])
    expect(lines.find((line) => line.includes('a call was interrupted'))).toMatch(/pages.*count.*index/)
    for (const name of all.names) all.restart(name)
    await expectConverged()
    expect([await isCounted(), runs.length]).toEqual([false, 3 * size])
  })

  test('an endless query fails, and changes nothing', async () => {
    const { all, call, node } = await started(consensus, size)
    const query = node().programs.query('pages', 'endless', null)
    await expect(all.answer(query)).rejects.toMatchObject({ code: 'CallInterrupted' })
    expect(node().status().methods).toContainEqual(expect.objectContaining({ method: 'endless', failures: 1 }))
    expect(await all.answer(call('quick'))).toBe('done')
  })
})
