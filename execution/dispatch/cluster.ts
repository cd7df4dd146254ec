/** The dispatch table of the cluster program. Any user may read settings and usage, and only root may change them. */
import type { clusterMethods } from '../format/command.ts'
import { settingsFlag, signedBatchesFlag } from '../format/flags.ts'
import { configure, initialize, readFuel, readSettings, readUsage, report, setFuel } from '../programs/cluster.ts'
import { anyUser, rootOnly } from './permissions.ts'
import { noFlag } from './row.ts'
import type { Table } from './row.ts'

export const clusterTable: Table<typeof clusterMethods> = {
  commands: {
    configure: { number: 1, flag: settingsFlag, bft: true, permission: rootOnly, handler: configure },
    initialize: { number: 2, flag: settingsFlag, bft: true, permission: rootOnly, handler: initialize },
    report: { number: 3, flag: settingsFlag, bft: true, permission: rootOnly, handler: report },
    // Voters verify the operator's signature.
    setFuel: { number: 4, flag: signedBatchesFlag, bft: true, permission: rootOnly, handler: setFuel },
  },
  queries: {
    settings: { flag: noFlag, bft: true, permission: anyUser, handler: readSettings },
    usage: { flag: noFlag, bft: true, permission: anyUser, handler: readUsage },
    fuel: { flag: noFlag, bft: true, permission: anyUser, handler: readFuel },
  },
}
