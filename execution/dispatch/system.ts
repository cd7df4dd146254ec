/**
 * The dispatch table of the system program, which activates program versions and feature flags. `checkCommand` refuses
 * its commands when they come from a client.
 */
import type { systemMethods } from '../format/command.ts'
import { activate } from '../programs/system.ts'
import { checkedBeforeProposal } from './permissions.ts'
import { noFlag } from './row.ts'
import type { Table } from './row.ts'

export const systemTable: Table<typeof systemMethods> = {
  commands: {
    activate: { number: 1, flag: noFlag, bft: true, permission: checkedBeforeProposal, handler: activate },
  },
  queries: {},
}
