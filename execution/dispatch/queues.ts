/**
 * The dispatch table of the queues program. A queue has the permissions of the stream with its name, which the roles of
 * existing services already cover.
 */
import type { queueMethods } from '../format/command.ts'
import { queuesFlag } from '../format/flags.ts'
import { streamPermissionKey } from '../format/permission-key.ts'
import { getJob, listQueues, pageOfJobs, queueStatus } from '../programs/queue-queries.ts'
import { changeJobs, exchangeJobs } from '../programs/queues.ts'
import type { PermissionCheck, Table } from './row.ts'
import { mayList, mayRead } from './streams.ts'

export const mayWriteQueue: PermissionCheck = (gate, caller, args) =>
  gate.key(caller, 'write', streamPermissionKey(args.latin1()))

const mayWork: PermissionCheck = (gate, caller, args) => {
  const key = streamPermissionKey(args.latin1())
  gate.key(caller, 'read', key)
  gate.key(caller, 'write', key)
}

export const queuesTable: Table<typeof queueMethods> = {
  commands: {
    exchange: { number: 1, flag: queuesFlag, bft: true, permission: mayWork, handler: exchangeJobs },
    change: {
      number: 2,
      flag: queuesFlag,
      bft: true,
      permission: mayWriteQueue,
      handler: changeJobs,
    },
  },
  queries: {
    status: { flag: queuesFlag, bft: true, permission: mayRead, handler: queueStatus },
    get: { flag: queuesFlag, bft: true, permission: mayRead, handler: getJob },
    page: { flag: queuesFlag, bft: true, permission: mayRead, handler: pageOfJobs },
    list: { flag: queuesFlag, bft: true, permission: mayList, handler: listQueues },
  },
}
