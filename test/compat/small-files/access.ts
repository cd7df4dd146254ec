/** Writes and reads each small file of a member with this build's code. When that code changes its interface, adapt this file alone. */
import { present, silentLogger, silentMetrics, systemRandom } from '../../../base/index.ts'
import type { Equivocation } from '../../../consensus/simplex/index.ts'
import type { MethodCall, Program } from '../../../execution/index.ts'
import { readSavedCalls, writeSavedCalls } from '../../../src/node/containment/leftovers/saved-calls-file.ts'
import { restoredSecretName } from '../../../src/node/trust/reconciler.ts'
import { saveSecret } from '../../../src/node/trust/restoring.ts'
import { MemberKeys } from '../../../src/replica/data/member-keys.ts'
import { readOrigin, writeOrigin } from '../../../src/replica/data/origin.ts'
import { readDeactivated, saveDeactivated } from '../../../src/replica/data/seed-programs.ts'
import { readMinRevision, saveMinRevision } from '../../../src/replica/data/seed-revision.ts'
import { ConflictFile } from '../../../src/replica/discovery/conflict-file.ts'
import { AlarmFile } from '../../../src/replica/divergence/alarm-file.ts'
import { encodeSecrets, readSecrets } from '../../../src/replica/draws/share-file.ts'
import { ReportFile } from '../../../src/replica/interruptions/report-file.ts'
import { encodeMembership, readMembership } from '../../../src/replica/members/membership-file.ts'
import { MoveFile } from '../../../src/replica/members/move-file.ts'
import { CallJournal } from '../../../src/replica/data/call-journal.ts'
import { openEpochs, saveEpochs } from '../../../src/replica/simplex/epochs-file.ts'
import { Evidence } from '../../../src/replica/simplex/evidence.ts'
import {
  MemoryKvFactory,
  MemoryFiles,
  nodeCrypto as crypto,
  nodeFiles,
  openState,
  readIdentity,
  writeIdentity,
} from '../../../src/disk/index.ts'
import { Witness, createWitness, readWitness } from '../../../src/disk/log/witness.ts'
import { founded, member, ports as proofPorts } from '../../proofs/history.ts'
import { decodeSaved, encodeSaved } from '../../../src/replica/upgrade/progress.ts'
import { smallFilesIn } from '../../../src/replica/index.ts'

export interface Access {
  write(directory: string, value): unknown
  read(directory: string): unknown
}

const files = { ...nodeFiles, bootId: () => Promise.resolve('the boot id') }
const ports = { files, logger: silentLogger, metrics: silentMetrics }
const { incarnation } = member(1)
const small = (directory: string) => smallFilesIn(files, directory)
const randomOf = (byte: number) => ({ ...systemRandom, bytes: (count: number) => new Uint8Array(count).fill(byte) })

/** By the path in the data directory. */
export const access = {
  identity: {
    write: (directory, identity) => writeIdentity(files, directory, identity),
    read: (directory) => readIdentity(files, directory),
  },
  keys: {
    write: (directory, byte) => MemberKeys.open({ random: randomOf(byte) }, small(directory).keys),
    read: async (directory) => Buffer.from((await keyPairIn(directory)).publicKeys).toString('hex'),
  },
  secret: {
    write: (directory, secret) => saveSecret(secret, directory, { files, random: randomOf(2) }),
    async read(directory) {
      const sealed = present(await files.readFile(`${directory}/${restoredSecretName}`), 'the secret')
      return (await keyPairIn(directory)).open(sealed)
    },
  },
  shares: {
    write: (directory, secrets) => small(directory).shares.write(encodeSecrets(secrets)),
    read: (directory) => readSecrets(small(directory).shares),
  },
  'log/witness': {
    async write(directory, facts) {
      await files.makeDirectory(`${directory}/log`)
      await createWitness(files, `${directory}/log`, crypto, incarnation)
      const witness = new Witness(await files.open(`${directory}/log/witness`), crypto, incarnation, () => {}, 1, facts)
      await witness.save()
      await witness.close()
    },
    read: async (directory) => readWitness(await files.readFile(`${directory}/log/witness`), crypto, incarnation).facts,
  },
  'state/current': {
    async write(directory, database) {
      const state = await openStateIn(directory)
      for (let number = 1; number < database; number++) await (await state.beginReplacement()).commit()
      await state.close()
    },
    async read(directory) {
      const opened: string[] = []
      await (await openStateIn(directory, (path) => opened.push(path))).close()
      return Number(opened.at(-1)?.split('db-').at(-1))
    },
  },
  'state/opening': {
    async write(directory, crashedStarts) {
      await (await openStateIn(directory)).close()
      // A state that is never closed leaves the file as a crash does.
      for (let start = 0; start < crashedStarts; start++) await openStateIn(directory)
    },
    read: (directory) => openStateIn(directory).catch((error) => error.details.crashedStarts),
  },
  calls: {
    async write(directory, records) {
      const journal = await openJournal(directory)
      for (const record of records) journal.add(record, record.digest, 0)
      await journal.close()
    },
    async read(directory) {
      const journal = await openJournal(directory)
      const records = [7, 2 ** 40].flatMap((index) =>
        [0, 1].map((position) => ({ index, position, digest: journal.digestOf({ index, position } as MethodCall) })),
      )
      const { mayLackCalls } = journal
      await journal.close()
      return { records: records.filter(({ digest }) => digest !== undefined), mayLackCalls }
    },
  },
  membership: {
    write: (directory, copy) => small(directory).membership.write(encodeMembership(copy)),
    read: (directory) => readMembership(files, directory),
  },
  moves: {
    write(directory, record) {
      const { moves } = small(directory)
      new MoveFile(moves, silentLogger).save(record)
      return moves.idle()
    },
    async read(directory) {
      const file = new MoveFile(small(directory).moves, silentLogger)
      await file.load()
      return file.record
    },
  },
  divergence: {
    write(directory, record) {
      const file = new AlarmFile(small(directory).divergence, silentLogger)
      file.update(record)
      return file.written
    },
    async read(directory) {
      const file = new AlarmFile(small(directory).divergence, silentLogger)
      await file.load()
      return file.record
    },
  },
  'interrupted-calls': {
    write: (directory, report) => new ReportFile(small(directory)['interrupted-calls'], incarnation).write(report),
    async read(directory) {
      const file = new ReportFile(small(directory)['interrupted-calls'], incarnation)
      await file.read()
      return file.report
    },
  },
  'saved-calls': { write: writeSavedCalls, read: readSavedCalls },
  epochs: {
    write: (directory, epochs) => saveEpochs(small(directory).epochs, epochs),
    async read(directory) {
      const epochs = await openEpochs(small(directory).epochs, undefined, proofPorts)
      return { newest: epochs.newest, voters: epochs.votersOf(), operators: epochs.operators.map(({ name }) => name) }
    },
  },
  evidence: {
    write(directory, proofs: readonly Equivocation[]) {
      const evidence = evidenceIn(directory)
      for (const [one, other] of proofs) evidence.suspect(one, other)
      return evidence.idle()
    },
    async read(directory) {
      const evidence = evidenceIn(directory)
      await evidence.load()
      return evidence.found
    },
  },
  'seed-revision': {
    write: (directory, revision) => saveMinRevision(files, directory, revision),
    read: async (directory) => (await readMinRevision(files, directory)).minRevision,
  },
  'seed-deactivated': {
    write: (directory, names) => saveDeactivated(files, directory, names),
    read: (directory) => readDeactivated(files, directory),
  },
  'seed-revision with a backup': {
    write: (directory, { revision, backup }) => saveMinRevision(files, directory, revision, backup),
    read: (directory) => readMinRevision(files, directory),
  },
  origin: {
    write: (directory, origin) => writeOrigin({ crypto, files }, directory, origin),
    read: (directory) => readOrigin({ crypto, files }, directory),
  },
  conflict: {
    write(directory, lost) {
      const file = conflictIn(directory)
      file.save(lost)
      return file.idle()
    },
    async read(directory) {
      const file = conflictIn(directory)
      await file.load()
      return file.loaded
    },
  },
  upgrade: {
    write: (directory, progress) => small(directory).upgrade.write(encodeSaved(progress)),
    read: (directory) => small(directory).upgrade.read(decodeSaved),
  },
} satisfies Record<string, Access>

function conflictIn(dataDir: string): ConflictFile {
  const dataDirectory = { options: { dataDir }, identity: { clusterId: new Uint8Array(32).fill(1) } }
  return new ConflictFile({ ports, dataDirectory, options: { list: ['n2:1', 'n1:1'] } })
}

async function keyPairIn(directory: string) {
  return present(await MemberKeys.read(files, directory), 'the keys').pair
}

/** Every database is new and in memory, so that only the small files reach the directory. */
function openStateIn(directory: string, onOpen?: (path: string) => void) {
  const kv = {
    async open(path: string) {
      onOpen?.(path)
      await files.makeDirectory(path)
      return new MemoryKvFactory(new MemoryFiles()).open('database', { create: true })
    },
  }
  return openState({ files, kv, crypto, directory, expected: false, longValueBytes: 1024, valueFileBytes: 4096 })
}

/** The journal has a checksum of each method's source. A text stands in for the method, since compilers change a real one. */
function openJournal(directory: string) {
  const programs = [{ name: 'bank', version: 2, methods: { pay: 'the source' } } as unknown as Program]
  return CallJournal.open({ ...ports, directory, programs, appliedIndex: 0, isAlone: false })
}

function evidenceIn(dataDir: string): Evidence {
  const epochs = founded()
  return new Evidence({ ports, file: small(dataDir).evidence, epochs: () => epochs, send: () => true, forged() {} })
}
