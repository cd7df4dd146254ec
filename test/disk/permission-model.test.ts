import { expect, test } from 'vitest'
import { diskError } from '../../src/disk/adapters/disk-error.ts'

const denied = (operation: string, resource?: string) =>
  diskError(Object.assign(new Error('denied'), { code: 'ERR_ACCESS_DENIED', resource }), operation, 'data')

test.each(['sync', 'sync directory'])(
  "a %s that Node's permission model forbids is no failure of the disk",
  (operation) => {
    const { code, message } = denied(operation)
    expect([code, message]).toEqual(['InvalidArgument', expect.stringContaining('run without --permission')])
  },
)

test.each(['open', 'sync directory'])(
  'a path that the model does not allow is an unusable directory: %s',
  (operation) => {
    expect(denied(operation, '/data').code).toBe('DirectoryUnusable')
  },
)
