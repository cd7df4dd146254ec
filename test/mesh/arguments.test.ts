/** A mesh rejects invalid arguments at the call, instead of crashing the process later from a timer. */
import { expect, test } from 'vitest'
import { MeshFixture } from './fixture.ts'

const invalid = { code: 'InvalidArgument' }

test.each([{ metrics: {} }, { metrics: true }, { logger: () => undefined }])(
  'no mesh opens with %o',
  async (options) => {
    await expect(new MeshFixture().mesh('a', options as never)).rejects.toMatchObject(invalid)
  },
)
