/** The `env` configuration source, which maps environment variables to configuration paths. */
import { NitroError } from '../../../../base/index.ts'
import type { ConfigSource } from './source.ts'
import { variablesLayer } from './variables.ts'

/** Shells, containers and Windows set these variables unasked. */
const standardNames: ReadonlySet<string> = new Set(
  `COLUMNS DISPLAY EDITOR HOME HOSTNAME LANG LANGUAGE LINES LOGNAME MAIL OLDPWD PAGER PATH PWD SHELL SHLVL TERM TMPDIR USER VISUAL
  APPDATA COMPUTERNAME HOMEPATH OS PROMPT PUBLIC TEMP TMP USERDOMAIN USERNAME USERPROFILE`.split(/\s+/),
)

/**
 * A source that reads environment variables. `DB_POOL_SIZE` sets `db.poolSize` if the schema or an earlier source has
 * that field. With a prefix such as `SHOP_`, all variables with that prefix are used, so `SHOP_DB_URL` sets `db.url`
 * even if the field is otherwise unknown. Empty variables are ignored. With a valibot schema, give a prefix, because
 * its fields cannot be listed.
 *
 * Without a prefix, the standard variables of shells are ignored, such as `PATH`, `HOME`, `USER`, `USERNAME`, `HOSTNAME`
 * and `LANG`. Give a prefix to set a field of such a name.
 */
export function env(prefix = ''): ConfigSource {
  if (typeof prefix !== 'string') throw new NitroError('InvalidArgument', "env takes a prefix such as 'SHOP_'")
  const isIgnored = (name: string): boolean => prefix === '' && standardNames.has(name.toUpperCase())
  return {
    whyUnset(path) {
      const name = path.map(String).join('_').toUpperCase()
      return isIgnored(name) ? `env() ignores the shell's ${name}; use a prefix, as in env('SHOP_')` : undefined
    },
    follow(take, ports) {
      const variables = Object.entries(ports.host.environment)
        .filter(([name]) => !isIgnored(name))
        .map(([name, value = '']) => ({
          name,
          text: value.replace(/[\r\n]+$/, ''),
          place: `variable ${name}`,
        }))
      take(variablesLayer(variables, { prefix, isOpen: prefix !== '' }, ports))
      return Promise.resolve()
    },
  }
}
