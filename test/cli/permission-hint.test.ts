import { expect, test } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { permissionHint } from '../../src/cli/permission-hint.ts'

test.each(['streams/', 'records/users/ra', 'settings/app/now'])(
  'the hint for %s names the role of its namespace',
  (rest) => {
    const hint = permissionHint(['service'], { user: 'ada', access: 'read', key: utf8(`\0nshop/${rest}`) })
    expect(hint).toContain('nitrostate user grant-role ada shop/developer')
  },
)
