/** What deploying needs of the world. */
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
  /** Ends uploading and waiting, with its reason. What was written stays. */
  readonly signal?: AbortSignal | undefined
}

/** An upload holds its claim by a session. */
export interface UploadPorts extends DeployPorts {
  readonly client: DeployPorts['client'] & { readonly session: OpenSession }
}
