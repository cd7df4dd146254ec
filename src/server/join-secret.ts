/** Parses the join secrets of a file or of the environment. No error quotes a secret. */
import { NitroError } from '../../base/index.ts'
import { secretsIn } from '../text/index.ts'

/** Holds the secrets themselves. It has no flag, because other users of a machine can read command lines. */
export const joinSecretVariable = 'NITROSTATE_JOIN_SECRET_VALUE'

const secretLengthMin = 32

/** Returns one secret for each line that is neither empty nor a comment. Throws `InvalidArgument`. */
export function parseJoinSecrets(text: string, origin: string): readonly string[] {
  return secretsIn(text, 'join secret', origin).map(({ value, line }) => {
    if (value.length >= secretLengthMin) return value
    const why = `a join secret needs at least ${secretLengthMin} random characters`
    throw new NitroError('InvalidArgument', `${origin}, line ${line}: ${why}; make one with "openssl rand -hex 32"`)
  })
}
