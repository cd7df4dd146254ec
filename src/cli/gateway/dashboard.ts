/** Implements `nitrostate gateway dashboard`: as the cluster's owner, it invites a gateway on loopback and the user's browser. */
import { resolve } from 'node:path'
import { isNitroError } from '../../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { ownersIn } from '../../node/index.ts'
import { newDashboardSecret, startGateway } from '../../platform/gateway/http/index.ts'
import { homePath, shellLine } from '../../server/index.ts'
import type { RoutedProof } from '../../wire/index.ts'
import { note } from '../context.ts'
import type { CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import type { ConnectFlags } from '../runner/connect.ts'
import { dashboardOf } from './http.ts'
import type { GatewayFlags } from './http.ts'
import { runProcess } from './process.ts'

export interface DashboardFlags {
  readonly dataDir: string
  readonly port?: number
  readonly readOnly?: true
}

interface Access {
  readonly gateway: ConnectFlags
  /** Undefined if the cluster needs no login, or knows only passwords. */
  readonly browserInvite: string | undefined
  /** Whether the node has a port that needs no login, so that the dashboard gives nobody more than they have. */
  readonly isOpen: boolean
}

interface OwnerLogin {
  readonly client: Client
  readonly directory: string
  readonly owner: RoutedProof
}

const inviteMinutes = 10
const connectTimeoutMs = 3_000

/** Resolves after the shutdown. Throws if it cannot start. */
export async function runDashboard(context: CliContext, { dataDir, port, readOnly }: DashboardFlags): Promise<void> {
  const { client, directory, owner } = await connectAsOwner(context, homePath(dataDir))
  const { gateway, browserInvite, isOpen } = await accessBy(client, owner)
    .catch((error: unknown) => {
      if (!isNitroError(error) || !error.retryable) throw error
      const status = shellLine(['nitrostate', 'status', '--cluster', '--data-dir', directory])
      throw withHint(error, `a login needs a majority of the members; "${status}" does not`)
    })
    .finally(() => void client.close())
  const flags: GatewayFlags = {
    ...gateway,
    ...(readOnly && { dashboardReadOnly: true }),
    listen: '127.0.0.1:0',
    dashboardListen: `127.0.0.1:${port ?? 8082}`,
    ifInUse: port === undefined ? 'other' : 'fail',
    grace: 0,
    logLevel: 'warn',
    logFormat: 'auto',
  }
  // The variables of the application's shell may name another identity or cluster.
  await runProcess({ ...context, environment: {} }, flags, async (options, connection) => {
    const dashboard = dashboardOf(flags, connection)
    const linkSecret = isOpen ? undefined : newDashboardSecret(context.random)
    const running = await startGateway({
      ...options,
      dashboard: dashboard && { ...dashboard, dataDir: resolve(homePath(dataDir)), linkSecret },
    })
    const login = browserInvite === undefined ? '' : `&invite=${browserInvite}`
    const fragment = linkSecret === undefined ? '' : `#secret=${linkSecret}${login}`
    await note(context, `This is the dashboard of the cluster in ${directory}. Ctrl-C stops it.`)
    if (login !== '') await note(context, `The link logs one browser in as root, within ${inviteMinutes} minutes.`)
    else if (!isOpen) await note(context, 'The link works in the first browser that opens it.')
    await context.stdout.write(`http://${running.dashboardAddress}/${fragment}\n`)
    return running
  })
}

async function connectAsOwner(context: CliContext, directory: string): Promise<OwnerLogin> {
  const owners = await ownersIn(directory)
  try {
    const client = await context.connect({ ...owners.login, connectTimeoutMs })
    return { client, directory, owner: owners.reached() }
  } catch (error) {
    if (!isNitroError(error, 'Unavailable')) throw error
    throw withHint(error, `no node of ${directory} answers: start its application or server`)
  }
}

async function accessBy({ admin, auth, trust, endpoint }: Client, { route }: RoutedProof): Promise<Access> {
  const status = await trust.status()
  const endpoints = (await admin.members()).map(({ address }) => address)
  const usesSocket = route !== undefined && (await route(endpoint)) !== endpoint
  const plain = usesSocket ? { endpoints, route } : { endpoints }
  const { enabled: needsLogin } = await auth.status()
  const isOpen = !usesSocket && !needsLogin
  // The first invite would give the cluster an authority, which a look at it must not do.
  if (status.trust === '') return { gateway: plain, browserInvite: undefined, isOpen }
  const ttlMs = inviteMinutes * 60_000
  const isEncrypted = !usesSocket && (status.isRequired || status.plainConnections === 0)
  return {
    gateway: isEncrypted ? { invite: (await trust.invite({ service: 'nitro/gateway', ttlMs })).invite } : plain,
    browserInvite: needsLogin ? (await trust.invite({ user: 'root', ttlMs })).invite : undefined,
    isOpen,
  }
}
