/** Where the credentials are kept in the directory of a run. */
import { join } from 'node:path'

/** The default place of an identity file, if the folder of this name is the home directory. */
export function identityFile(directory: string, home: string): string {
  return join(directory, home, '.config/nitrostate/identity.json')
}

export function inviteFile(directory: string, name: string): string {
  return join(directory, `${name}.invite`)
}
