/** What every page is given: the client, who is logged in, and what they may do. */
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { DashboardSettings } from '../../../api/index.ts'
import type { Client } from '../../../client/web.ts'
import type { Rights } from './rights.ts'
import type { UserReading } from './who.ts'

/** It is another object when the user's rights change; `client` stays the same until the next login. */
export interface Session extends Rights {
  readonly client: Client
  /** Users and roles for `committed` reads, which `client.auth` does not make. */
  readonly users: UserReading
  readonly readOnly: boolean
  readonly settings: DashboardSettings
  /** Counts for services; keys are taken as typed. */
  readonly namespace: string
}

export const SessionContext = createContext<Session | undefined>(undefined)

export function useSession(): Session {
  return useContext(SessionContext) as Session
}
