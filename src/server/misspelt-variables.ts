/** Finds environment variables that were meant as settings. Ignoring one could leave a server without its peers or backups. */
import { type Logger, NitroError, isTypoOf } from '../../base/index.ts'
import { nodeFiles, readIdentity } from '../disk/index.ts'
import type { ServerHost } from './host.ts'
import type { ServerOptions } from './options.ts'
import { settings } from './settings.ts'

const prefix = 'NITROSTATE_'

/**
 * Throws `InvalidArgument` if this server would found a cluster. One that restarts or may join a running cluster only warns,
 * because that cluster needs it. Other unknown variables pass, since Kubernetes sets some with this prefix.
 */
export async function checkVariables(
  { dataDir, discover, invite, join }: Pick<ServerOptions, 'dataDir' | 'discover' | 'invite' | 'join'>,
  environment: ServerHost['environment'],
  logger: Logger,
): Promise<void> {
  const problems = Object.keys(environment).flatMap((name) => {
    const meant = name.startsWith(prefix) && environment[name] ? meantVariable(name) : undefined
    return meant === undefined ? [] : [`${name} is no setting of the server; did you mean ${meant}?`]
  })
  if (problems.length === 0) return
  const isNew = await readIdentity(nodeFiles, dataDir).then(
    (identity) => identity === undefined,
    () => false,
  )
  if (isNew && (discover ?? invite ?? join) === undefined) throw new NitroError('InvalidArgument', problems.join(' '))
  for (const problem of problems) logger.warn({}, problem)
}

function meantVariable(name: string): string | undefined {
  const known = Object.values(settings).map(({ environment }) => environment)
  if (known.includes(name)) return undefined
  return known.find((one) => letters(name) === letters(one) || isTypoOf(letters(name), letters(one)))
}

function letters(variable: string): string {
  return variable.slice(prefix.length).replaceAll('_', '').toUpperCase()
}
