import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { levelFactory, lockDirectory, nodeFiles } from '../../src/disk/index.ts'
import { folderWith } from '../runner/folders.ts'

test('of two first starts in one directory, the slower one is refused and leaves the lock file alone', async () => {
  const directory = folderWith()
  const open = vi.fn<typeof levelFactory.open>(levelFactory.open).mockImplementationOnce((path, options) =>
    levelFactory.open(path, options).catch(async (error) => {
      const lock = await lockDirectory(nodeFiles, levelFactory, directory)
      onTestFinished(() => lock.close())
      throw error
    }),
  )
  await expect(lockDirectory(nodeFiles, { open }, directory)).rejects.toMatchObject({ code: 'DirectoryLocked' })
  expect(existsSync(join(directory, 'lock/LOCK'))).toBe(true)
})

test('a damaged lock database is replaced, except for the file that another process may have locked meanwhile', async () => {
  const directory = folderWith({ 'lock/CURRENT': 'damaged', 'lock/LOCK': 'original' })
  const lock = await lockDirectory(nodeFiles, levelFactory, directory)
  await expect(lockDirectory(nodeFiles, levelFactory, directory)).rejects.toMatchObject({ code: 'DirectoryLocked' })
  await lock.close()
  expect(readFileSync(join(directory, 'lock/LOCK'), 'utf8')).toBe('original')
})
