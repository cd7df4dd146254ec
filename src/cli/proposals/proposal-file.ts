/** Reads and writes the files in which operators pass a proposal around. */
import { randomUUID } from 'node:crypto'
import { readFile, realpath, rename, rm, writeFile } from 'node:fs/promises'
import { NitroError, messageOf } from '../../../base/index.ts'
import { homePath } from '../../server/index.ts'
import { decodeInput } from '../../text/index.ts'
import { withHint } from '../failure.ts'
import { armor, rearmor, unarmor } from './armor.ts'
import { decodeProposal, encodeProposal, merged } from './proposal.ts'
import type { Proposal } from './proposal.ts'

const heading = 'To see what this proposes, save it and run: nitrostate trust proposal show FILE\n\n'

/** Reads copies of one proposal, and joins their signatures. Throws `InvalidArgument`. */
export async function readProposal(files: readonly string[]): Promise<Proposal> {
  let all: Proposal | undefined
  for (const file of files) {
    for (const copy of await copiesIn(file)) {
      all = merged(all ?? copy, copy)
      if (all !== undefined) continue
      const what = file === files[0] ? `${file} holds` : `${files[0]} and ${file} hold`
      throw withHint(
        new NitroError('InvalidArgument', `${what} different proposals`),
        'give copies of only one proposal',
      )
    }
  }
  if (all === undefined) throw new NitroError('InvalidArgument', 'give the file of a proposal')
  return all
}

async function copiesIn(file: string): Promise<readonly Proposal[]> {
  try {
    return unarmor(await textOf(file)).map((bytes) => decodeProposal(bytes))
  } catch (cause) {
    const error = new NitroError('InvalidArgument', `cannot read a proposal from ${file}: ${messageOf(cause)}`, {
      cause,
    })
    throw withHint(error, 'check the name, or ask for the file that "nitrostate trust proposal create" wrote once more')
  }
}

async function textOf(file: string): Promise<string> {
  const bytes = await readFile(homePath(file))
  // The usual advice for bytes that are no text, to save them as UTF-8, would destroy a receipt.
  if (bytes.toString('latin1', 0, 4) === 'NSRC') throw new Error('it is a receipt, which "trust verify" checks')
  return decodeInput(bytes, 'the file')
}

/** Writes a new file. An existing one may hold signatures, or be a key. Throws `InvalidArgument`. */
export async function createProposalFile(file: string, proposal: Proposal): Promise<void> {
  await writeFile(homePath(file), heading + armor(encodeProposal(proposal)), { flag: 'wx' }).catch((cause: unknown) => {
    throw withHint(unwritable(file, cause), 'name a file that does not exist yet, in a folder that does')
  })
}

/** Replaces the proposal in a file at once, so that a full disk loses no signature. Throws `InvalidArgument`. */
export async function updateProposalFile(file: string, proposal: Proposal): Promise<void> {
  const path = await realpath(homePath(file))
  const temporary = `${path}.${randomUUID()}`
  try {
    await writeFile(temporary, rearmor(await textOf(file), encodeProposal(proposal)), { flush: true })
    await rename(temporary, path)
  } catch (cause) {
    await rm(temporary, { force: true })
    throw withHint(unwritable(file, cause), 'copy the file to a folder that you can write to, and sign the copy')
  }
}

function unwritable(file: string, cause: unknown): NitroError {
  return new NitroError('InvalidArgument', `cannot write the proposal to ${file}: ${messageOf(cause)}`, { cause })
}
