/** Renaming and removing files that another program has open, which Windows refuses. */
import { promises } from 'node:fs'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { nodeFiles } from '../../src/disk/index.ts'

const { platform } = process
const pretend = (value: string): void => void Object.defineProperty(process, 'platform', { value })
const failure = (code: string): Error => Object.assign(new Error(code), { code })

afterEach(() => {
  pretend(platform)
  vi.restoreAllMocks()
})

describe.each([
  ['rename', () => nodeFiles.rename('busy.tmp', 'busy')],
  ['rm', () => nodeFiles.remove('busy')],
] as const)('%s', (name, run) => {
  test.each(['EPERM', 'EACCES', 'EBUSY'])('is repeated on Windows after %s', async (code) => {
    pretend('win32')
    const call = vi.spyOn(promises, name).mockRejectedValueOnce(failure(code)).mockResolvedValueOnce()
    await run()
    expect(call).toHaveBeenCalledTimes(2)
  })

  test.each([
    ['win32', 'EIO'],
    ['linux', 'EPERM'],
  ])('fails at once on %s after %s', async (system, errno) => {
    pretend(system)
    vi.spyOn(promises, name).mockRejectedValueOnce(failure(errno)).mockResolvedValueOnce()
    await expect(run()).rejects.toMatchObject({ details: { errno } })
  })
})
