/** Checks an archive against the run that has shipped it. */
import { hashText, messageOf } from '../../../base/index.ts'
import { listArchive, mergeArchive } from '../../../src/node/index.ts'
import { newMachine } from '../../../src/replica/data/new-machine.ts'
import { verifyBackup } from '../../../src/disk/index.ts'
import type { runWithFaults } from './scenario.ts'

/** Merges the newest point, and the beginning, the middle and the end of each chain. */
export async function checkArchive({
  archive: files,
  hashes,
  promisedRevision,
  consensus,
  flags,
}: Awaited<ReturnType<typeof runWithFaults>>) {
  const source = { files, folder: 'archive', out: 'archive/merged' }
  const chains = (await listArchive(source)).filter(({ isAbandoned }) => !isAbandoned)
  const violations = chains.flatMap(({ problems }) => problems)
  const revisions = chains.flatMap(({ head, end }) =>
    end ? [head.base.revision, Math.floor((head.base.revision + end.revision) / 2), end.revision] : [],
  )
  for (const wanted of [undefined, ...revisions]) {
    try {
      const { index, revision } = await mergeArchive({ ...source, beforeRevision: wanted && wanted + 1 })
      const machine = newMachine({ consensus, flags, sizes: {} }, {}, () => undefined)
      await verifyBackup(files, source.out, { visit: (key, value) => machine.load(key, value) })
      machine.finishLoad()
      if (hashText(machine.stateHash()) !== hashes.get(index)) violations.push(`another state at index ${index}`)
      if (wanted === undefined ? revision < promisedRevision : revision > wanted)
        violations.push(`revision ${revision} in place of ${wanted ?? promisedRevision}`)
    } catch (error) {
      violations.push(`revision ${wanted}: ${messageOf(error)}`)
    }
  }
  return { violations, chains: chains.length }
}
