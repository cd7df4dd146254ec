/**
 * The dispatch table of the session program. Any authenticated user may open and close sessions and cancel commands.
 */
import type { sessionMethods } from '../format/command.ts'
import { cancelCommand, closeSession, openSession } from '../programs/session.ts'
import { anyUser } from './permissions.ts'
import { noFlag } from './row.ts'
import type { Table } from './row.ts'

export const sessionTable: Table<typeof sessionMethods> = {
  commands: {
    open: { number: 1, flag: noFlag, bft: true, permission: anyUser, handler: openSession },
    close: { number: 2, flag: noFlag, bft: true, permission: anyUser, handler: closeSession },
    cancel: { number: 3, flag: noFlag, bft: true, permission: anyUser, handler: cancelCommand },
  },
  queries: {},
}
