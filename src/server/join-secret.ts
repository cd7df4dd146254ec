/** Parses the join secrets of a file or of the environment. No error quotes a secret. */
import { NitroError } from '../../base/index.ts'

/** Holds the secrets themselves. It has no flag, because other users of a machine can read command lines. */
export const joinSecretVariable = 'NITROSTATE_JOIN_SECRET_VALUE'

const secretLengthMin = 32
const howToMake = 'make one with "openssl rand -hex 32"'

/** Returns one secret for each line that is not empty. Throws `InvalidArgument`. */
export function parseJoinSecrets(text: string, origin: string): readonly string[] {
  const lines = text.split(/\r\n?|\n/).map((line) => line.trim())
  const short = lines.findIndex((line) => line !== '' && line.length < secretLengthMin)
  if (short >= 0) {
    const why = `a join secret needs at least ${secretLengthMin} random characters`
    throw new NitroError('InvalidArgument', `${origin}, line ${short + 1}: ${why}; ${howToMake}`)
  }
  // A comment would be a secret that anybody can guess.
  const comment = lines.findIndex((line) => /^(?:#+|\/\/)\s/.test(line))
  if (comment >= 0) {
    throw new NitroError(
      'InvalidArgument',
      `${origin}, line ${comment + 1}: each line is a secret; remove this comment`,
    )
  }
  const secrets = lines.filter((line) => line !== '')
  if (secrets.length === 0) throw new NitroError('InvalidArgument', `${origin} holds no join secret; ${howToMake}`)
  return secrets
}
