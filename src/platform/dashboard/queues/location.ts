/** The URL parameters of the Queues page. */
import { hrefOf } from '../components/route.ts'

export type QueueLocation = {
  readonly queue?: string | undefined
  /** The state whose jobs are listed. */
  readonly state?: string | undefined
  /** Where the list of queues, or that of jobs, begins. */
  readonly from?: string | undefined
  /** The id of the job that is open. */
  readonly job?: string | undefined
}

export const queueHref = (at: QueueLocation): string => hrefOf('queues', [], at)
