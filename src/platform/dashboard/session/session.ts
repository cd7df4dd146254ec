/** The context that every dashboard page receives: the client, the logged-in user and their permissions. */
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { DashboardSettings } from '../../../api/index.ts'
import type { Client } from '../../../client/web.ts'
import type { Rights } from './rights.ts'
import type { UserReader } from './current-user.ts'

/** Replaced when the user's permissions change. `client` stays the same until the next login. */
export interface Session extends Rights {
  readonly client: Client
  /** Reads users and roles with `committed` consistency, which `client.auth` does not support. */
  readonly users: UserReader
  readonly readOnly: boolean
  readonly settings: DashboardSettings
  /** Applies to services, streams, queues and records. Keys are used exactly as typed. */
  readonly namespace: string
}

export const SessionContext = createContext<Session | undefined>(undefined)

export function useSession(): Session {
  return useContext(SessionContext) as Session
}
