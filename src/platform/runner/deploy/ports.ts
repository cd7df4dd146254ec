/** The dependencies of deployment operations: a cluster client, time and cancellation. */
import type { Clock, Scheduler } from '../../../../base/index.ts'
import type { Admin, OpenSession, Store, UserManagement } from '../../../api/index.ts'

export interface DeployPorts {
  /** A node or a client. */
  readonly client: {
    readonly store: Store
    readonly admin: Pick<Admin, 'status'>
    readonly auth: UserManagement
  }
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** Aborts uploads and waits with the signal's reason. Completed writes are not undone. */
  readonly signal?: AbortSignal | undefined
}

/** An upload also needs a session, whose lease holds its claim. */
export interface UploadPorts extends DeployPorts {
  readonly client: DeployPorts['client'] & { readonly session: OpenSession }
}
