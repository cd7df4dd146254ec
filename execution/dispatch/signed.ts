/**
 * The dispatch table of the signed program. The machine itself runs frames and the verified reads in them
 * (`machine/frames.ts`), so these handlers see only commands that are in the wrong place.
 */
import { NitroError } from '../../base/index.ts'
import type { signedMethods } from '../format/command.ts'
import { signedCommandsFlag } from '../format/flags.ts'
import { signatureRule } from '../programs/auth.ts'
import { anyUser } from './permissions.ts'
import { noFlag } from './row.ts'
import type { Table } from './row.ts'

function refuseFrame(): never {
  throw new NitroError('InvalidArgument', 'the frame is malformed, or names a session or a caller')
}

function refuseQuery(): never {
  throw new NitroError('InvalidArgument', 'a verified read must be in a signed frame')
}

export const signedTable: Table<typeof signedMethods> = {
  commands: {
    frame: { number: 1, flag: signedCommandsFlag, bft: true, permission: anyUser, handler: refuseFrame },
    query: { number: 2, flag: signedCommandsFlag, bft: true, permission: anyUser, handler: refuseQuery },
  },
  queries: {
    rule: { flag: noFlag, bft: true, permission: anyUser, handler: signatureRule },
  },
}
