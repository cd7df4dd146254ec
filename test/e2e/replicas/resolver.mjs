/**
 * Replaces `dns.lookup` in the process that loads this module, so that no name server is asked. The addresses of a name
 * are the lines of the file `$E2E_DNS/NAME`. The file `NAME@$E2E_HOST` overrides them for one replica.
 */
import dns from 'node:dns'
import { existsSync, readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { isIP } from 'node:net'
import { join } from 'node:path'

function addressesOf(name) {
  if (isIP(name) !== 0) return [name]
  const { E2E_DNS: directory, E2E_HOST: host } = process.env
  const file = [join(directory, `${name}@${host}`), join(directory, name)].find((path) => existsSync(path))
  return file === undefined ? [] : readFileSync(file, 'utf8').split('\n').filter(Boolean)
}

dns.lookup = (name, ...rest) => {
  const [options, done] = [rest[0], rest.at(-1)]
  const found = addressesOf(name).map((address) => ({ address, family: isIP(address) }))
  process.nextTick(() => {
    if (found.length === 0) done(Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' }))
    else if (options.all) done(null, found)
    else done(null, found[0].address, found[0].family)
  })
}
syncBuiltinESMExports()
