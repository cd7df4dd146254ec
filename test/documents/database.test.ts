import { expect, test } from 'vitest'
import { databaseError } from '../../src/documents/browser/indexed-db.ts'

test('errors of browsers are named after what a user can do', () => {
  const names = ['QuotaExceededError', 'VersionError', 'SecurityError', 'InvalidStateError', 'UnknownError']
  const errors = names.map((name) => databaseError(Object.assign(new Error('why'), { name }), 'notes'))
  expect(errors.map(({ code }) => code)).toEqual([
    ...['DiskFull', 'DirectoryUnusable', 'DirectoryUnusable', 'DirectoryUnusable', 'DiskFailed'],
  ])
  for (const { message } of errors) expect(message).toContain('notes')
  expect(databaseError(null, 'notes').code).toBe('DiskFailed')
})
