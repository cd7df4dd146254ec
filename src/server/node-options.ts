/** Turns the server's settings into options of `openNode`. A setting that is one option names it in its row of `settings.ts`. */
import type { NodeOptions } from '../node/index.ts'
import { backupOf } from './backup-options.ts'
import type { ServerOptions } from './options.ts'
import { settingNames, settings } from './settings.ts'

export function nodeOptionsOf(options: ServerOptions): NodeOptions {
  const passed: Record<string, unknown> = {}
  for (const name of settingNames) {
    const { option } = settings[name]
    if (option !== undefined && options[name] !== undefined) passed[option] = options[name]
  }
  const { allowOrigin, discover, oidcIssuer: issuer, oidcAudience: audience } = options
  const { quotaBytes, quotaKeys, historyRevisions, historyBytes, leaseKeys, transactionKeys, previousBytes } = options
  const initialSettings = {
    quotaBytes,
    quotaKeys,
    historyRevisions,
    historyBytes,
    leaseKeys,
    transactionKeys,
    previousBytes,
  }
  return {
    ...passed,
    ...(discover !== undefined && options.unchosen.name ? {} : { name: options.name }),
    ...(discover === undefined ? {} : { discover, joinSecret: options.joinSecrets }),
    ...(allowOrigin.length === 0 ? {} : { allowOrigin }),
    ...(issuer === undefined || audience === undefined
      ? {}
      : { companyLogins: { issuer, audience, user: options.oidcUser, roles: options.oidcRoles } }),
    ...(Object.values(initialSettings).every((value) => value === undefined) ? {} : { initialSettings }),
    backup: backupOf(options),
  }
}
