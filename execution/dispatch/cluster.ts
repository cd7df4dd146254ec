/** The dispatch table of the cluster program. Any user may read settings and usage, and only root may change them. */
import type { clusterMethods } from '../format/command.ts'
import { settingsFlag } from '../format/flags.ts'
import { configure, initialize, readSettings, readUsage, report } from '../programs/cluster.ts'
import { anyUser, rootOnly } from './permissions.ts'
import { noFlag } from './row.ts'
import type { Table } from './row.ts'

export const clusterTable: Table<typeof clusterMethods> = {
  commands: {
    configure: { number: 1, flag: settingsFlag, bft: true, permission: rootOnly, handler: configure },
    initialize: { number: 2, flag: settingsFlag, bft: true, permission: rootOnly, handler: initialize },
    report: { number: 3, flag: settingsFlag, bft: true, permission: rootOnly, handler: report },
  },
  queries: {
    settings: { flag: noFlag, bft: true, permission: anyUser, handler: readSettings },
    usage: { flag: noFlag, bft: true, permission: anyUser, handler: readUsage },
  },
}
