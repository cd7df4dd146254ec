/** What a cluster gets with `--consensus bft`: an operator's key, a founding secret, and a build for members that lie. */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeOperatorKey } from '../../../src/identity/index.ts'
import { type Patch, patchedBuild } from './patched-build.ts'
import { expect } from './report.ts'

/** The name of the founder that lies. */
export const liar = 'liar'

/** Whether the server of this name runs the build that lies. */
export const isLiar = (name: string): boolean => name.startsWith(liar)

/**
 * Sends a vote against each block after the vote for it. The first vote still counts, so a quorum forms although an
 * honest member is down.
 */
const equivocation: Patch = {
  file: 'consensus/simplex/voter.ts',
  find: 'effects.held.push({ to: 0, message })',
  replace:
    'effects.held.push({ to: 0, message });\n' +
    "        if (vote.kind === 'finalize')\n" +
    "            effects.held.push({ to: 0, message: { type: 'vote', vote: this.signed('nullify', vote.view, '') } });",
}

export interface BftSetup {
  /** The file with the operator's private key. */
  readonly operatorKey: string
  readonly foundingSecret: string
  /** Further arguments of every server. */
  readonly args: readonly string[]
  /** The executable of the members that lie. */
  readonly liarMain: string
}

/** Makes the files in a new folder of `directory`. `lies` are applied in addition to the equivocation. */
export async function setUpBft(directory: string, lies: readonly Patch[]): Promise<BftSetup> {
  const folder = mkdtempSync(join(directory, 'bft-'))
  const operatorKey = join(folder, 'operator.key')
  const { publicKey } = await makeOperatorKey(operatorKey)
  const foundingSecret = join(folder, 'founding-secret')
  writeFileSync(foundingSecret, randomBytes(32).toString('hex'), { mode: 0o600 })
  const liarMain = await patchedBuild(join(folder, 'build'), [equivocation, ...lies])
  return { operatorKey, foundingSecret, liarMain, args: ['--consensus', 'bft', '--operator', publicKey] }
}

/** Checks in the logs of the honest members that they have evidence against a liar, and against nobody else. */
export function expectEvidence(logPaths: readonly string[]): string {
  const lines = logPaths.filter((path) => existsSync(path)).flatMap((path) => readFileSync(path, 'utf8').split('\n'))
  const proofs = lines.filter((line) => line.includes('a member has signed two conflicting votes'))
  expect(proofs.length > 0, 'no honest member has logged evidence against the liar')
  for (const line of proofs) {
    expect(isLiar(/\bmember"?[:=]"?([\w-]+)/.exec(line)?.[1] ?? ''), `an honest member is accused: ${line}`)
  }
  return `logged ${proofs.length} times`
}
