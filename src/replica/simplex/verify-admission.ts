/**
 * Verifies the response to a join request in a BFT cluster. The joining node checks that the member table was
 * authorized by operators among whom its own is or was, since the responding member may be Byzantine.
 */
import { NitroError, equalBytes, present } from '../../../base/index.ts'
import { nodeKeys } from '../../disk/index.ts'
import type { DataDirectory } from '../data/data-directory.ts'
import { memberById } from '../members/configuration.ts'
import type { Admission } from '../members/formation.ts'
import { Epochs } from '../../proofs/member-history.ts'
import { saveEpochs } from './epochs-file.ts'

/**
 * Verifies an admission's proof from the founding list to the newest member table, which must contain this process.
 * Stores the proof in the data directory, and returns the admission with that table. Throws `Unavailable`,
 * `MalformedFrame`.
 */
export async function verifyAdmission({ id, proof }: Admission, dataDirectory: DataDirectory): Promise<Admission> {
  const { identity, keys, options, ports } = dataDirectory
  if (proof === undefined) throw untrustedError('show no proof')
  const signatures = ports.keys ?? nodeKeys
  const epochs = Epochs.read(proof, {
    crypto: ports.crypto,
    verify: (of, text, signature) => signatures.verify(of, text, signature),
  })
  const table = present(epochs.tableOf(epochs.newest), 'the newest table')
  const operator = present(options.operator, 'the public key of the operator')
  const own = memberById(table, id)
  if (!epochs.knowsOperator(operator)) throw untrustedError('have another operator')
  // Anybody can make up a founding list with the operator's public key and this node in it. Only a change is signed.
  if (id < present(epochs.tableOf(0), 'the first table').nextId)
    throw untrustedError(`show no change that admits ${identity.name}`)
  const isOwn = own !== undefined && equalBytes(own.incarnation, identity.incarnation)
  if (!isOwn || !equalBytes(own.keys ?? new Uint8Array(0), keys.pair.publicKeys))
    throw untrustedError(`do not know ${identity.name} by its keys`)
  await saveEpochs(dataDirectory.smallFiles.epochs, epochs)
  return { id, proof, configuration: table }
}

function untrustedError(how: string): NitroError {
  return new NitroError('Unavailable', `the members that were asked to let this node in ${how}`)
}
