/**
 * The dispatch table of the system program, which activates program versions and feature flags, counts downtime, and runs co-signed
 * commands. `checkCommand` refuses its commands when they come from a client.
 */
import type { systemMethods } from '../format/command.ts'
import { downtimeFlag, signedBatchesFlag } from '../format/flags.ts'
import { activate, addDowntime } from '../programs/system.ts'
import { runCosigned } from './cosigned.ts'
import { checkedBeforeProposal } from './permissions.ts'
import { noFlag } from './row.ts'
import type { Table } from './row.ts'

export const systemTable: Table<typeof systemMethods> = {
  commands: {
    activate: { number: 1, flag: noFlag, bft: true, permission: checkedBeforeProposal, handler: activate },
    cosigned: {
      number: 2,
      flag: signedBatchesFlag,
      bft: true,
      permission: checkedBeforeProposal,
      handler: runCosigned,
    },
    addDowntime: { number: 3, flag: downtimeFlag, bft: false, permission: checkedBeforeProposal, handler: addDowntime },
  },
  queries: {},
}
