/** The scope in which the CLI's deployment commands work: a connected client, the namespace and the acting user. */
import { hostname, userInfo } from 'node:os'
import type { Command } from 'commander'
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { developerRole } from '../../platform/runner/deploy/index.ts'
import type { DeployPorts } from '../../platform/runner/deploy/index.ts'
import { shellLine } from '../../server/index.ts'
import type { CliContext } from '../context.ts'
import { namespaceOf } from '../namespace.ts'
import type { OutputFormat } from '../output.ts'
import { withClient } from '../shared-options.ts'
import type { SharedOptions } from '../shared-options.ts'

export interface DeployScope extends DeployPorts {
  readonly client: Client
  readonly namespace: string
  readonly output: OutputFormat
  /** The acting user, as recorded in releases. */
  readonly by: string
  readonly timeoutMs: SharedOptions['timeoutMs']
}

/** Connects and calls `run`. A `PermissionDenied` is reworded to name the role that the user lacks. */
export async function withDeployScope<T>(
  context: CliContext,
  command: Command,
  run: (scope: DeployScope) => Promise<T>,
): Promise<T> {
  const { clock, scheduler } = context
  const namespace = namespaceOf(context, command)
  return withClient(context, command, async (client, shared) => {
    try {
      const output = shared.output ?? 'table'
      return await run({
        client,
        clock,
        scheduler,
        namespace,
        output,
        by: actorOf(shared),
        timeoutMs: shared.timeoutMs,
      })
    } catch (error) {
      const { user, access } = isNitroError(error, 'PermissionDenied') ? error.details : {}
      const group = command.parent?.name()
      const needsRoot = group === 'namespace' || (group === 'host' && command.name() !== 'list')
      if (typeof user !== 'string' || access === undefined) throw error
      if (needsRoot) throw new NitroError('PermissionDenied', 'only root may do this', { cause: error })
      const steps = [
        ['service', 'namespace', 'add', namespace],
        ['user', 'grant-role', user, developerRole(namespace)],
      ]
      const remedy = steps.map((step) => `nitrostate ${shellLine(step)}`).join(' && ')
      const message = `${user} is no developer of the namespace ${namespace}; root can allow it: ${remedy}`
      throw new NitroError('PermissionDenied', message, { details: { user, service: namespace }, cause: error })
    }
  })
}

/** Returns the logged-in user, or else `user@host` of this machine. */
function actorOf({ login }: SharedOptions): string {
  try {
    return login?.user ?? login?.identity?.user ?? `${userInfo().username}@${hostname()}`
  } catch {
    // In a container, the user id often has no name.
    return ''
  }
}
