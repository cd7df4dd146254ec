/** Backups that are encrypted with age: their files, their keys, and what is refused. */
import { Encrypter, armor, generateHybridIdentity, identityToRecipient } from 'age-encryption'
import * as fc from 'fast-check'
import { beforeEach, expect, test, vi } from 'vitest'
import { concatBytes, latin1, systemRandom, utf8 } from '../../base/index.ts'
import {
  MemoryFiles,
  checkPublicKeys,
  decryptSecret,
  encryptSecret,
  generateBackupKey,
  nodeCrypto,
  readBackup,
  saveBackup,
  SnapshotSender,
  verifyBackup,
} from '../../src/disk/index.ts'
import { decrypt, joined } from '../../src/disk/snapshot/age.ts'

const [ours, second, stranger] = await Promise.all([generateBackupKey(), generateBackupKey(), generateBackupKey()])
const secret = utf8('the cluster secret, in plain text')
const value = utf8('a confidential value '.repeat(2000))
let files: MemoryFiles

beforeEach(async () => {
  files = new MemoryFiles()
  await files.makeDirectory('d')
  await write('d/key', utf8(`${ours.privateKey}\n`))
})

async function write(path: string, content: Uint8Array): Promise<void> {
  await files.remove(path)
  const file = await files.open(path, { create: true })
  await file.write(0, content)
  await file.close()
}

async function* snapshot(records = 4, secretFor?: string[]): AsyncGenerator<Uint8Array> {
  async function* pages() {
    for (let at = 0; at < records; at++) yield [[utf8(`k${1000 + at}`), value]]
  }
  const head = { clusterId: new Uint8Array(32), index: 5, term: 1, revision: 7, configuration: new Uint8Array(0) }
  yield* new SnapshotSender({ view: { pages }, head, crypto: nodeCrypto }).stream()
  if (secretFor) yield await encryptSecret(secret, secretFor)
}

const save = (encryptTo = [ours.publicKey]) => saveBackup(files, 'd/backup', snapshot(4, encryptTo), { encryptTo })
const verify = (path = 'd/backup') => verifyBackup(files, path, { keyFile: 'd/key' })

test('each of the keys gives the chunks of the snapshot, and the secret apart from them', async () => {
  const saved = await save([ours.publicKey, second.publicKey])
  for (const { privateKey } of [ours, second]) {
    await write('d/key', utf8(privateKey))
    expect(await verify()).toEqual({ ...saved, isEncrypted: true, records: 4 })
    expect(await decryptSecret(files, saved.encryptedSecret, 'd/key')).toEqual(secret)
    expect(latin1(await joined(readBackup(files, 'd/backup', 'd/key')))).toBe(latin1(await joined(snapshot())))
  }
  expect(await files.list('d')).toEqual(['backup', 'key'])
  expect(latin1(await files.readFile('d/backup'))).not.toContain('confidential')
})

test('post-quantum keys work, and no other kind of key opens their backup or may stand beside them', async () => {
  const privateKey = await generateHybridIdentity()
  const publicKey = await identityToRecipient(privateKey)
  const saved = await save(await checkPublicKeys([publicKey], '--to'))
  await write('d/key', utf8(privateKey))
  expect(await verify()).toMatchObject({ isEncrypted: true, records: 4 })
  expect(await decryptSecret(files, saved.encryptedSecret, 'd/key')).toEqual(secret)
  expect(latin1(await files.readFile('d/backup'))).not.toContain('-> X25519')
  await expect(checkPublicKeys([ours.publicKey, publicKey], '--to')).rejects.toThrow(
    '--to: give only post-quantum keys',
  )
})

test('a backup that was decrypted by other means is valid, and its secret is still encrypted', async () => {
  await save()
  const keys = { path: 'key', privateKeys: [ours.privateKey] }
  const plain = await joined(decrypt([await files.readFile('d/backup')], keys, 'backup'))
  await write('d/plain', plain)
  expect(await verifyBackup(files, 'd/plain')).toMatchObject({ isEncrypted: false, encryptedSecret: expect.anything() })
  expect(latin1(plain)).toContain('confidential')
  expect(latin1(plain)).not.toContain(latin1(secret))
})

test('a plain backup that was encrypted by other means is read, also with armor', async () => {
  await saveBackup(files, 'd/plain', snapshot())
  const encrypter = new Encrypter()
  encrypter.addRecipient(ours.publicKey)
  const binary = await encrypter.encrypt(await files.readFile('d/plain'))
  for (const content of [binary, utf8(armor.encode(binary)), utf8(armor.encode(binary).replaceAll('\n', '\r\n'))]) {
    await write('d/backup', content)
    expect(await verify()).toMatchObject({ isEncrypted: true, records: 4, encryptedSecret: undefined })
  }
})

test('a key file may have comments, several keys, CRLF and a byte-order mark, and may be UTF-16', async () => {
  await save()
  const text = `\ufeff# created: today\r\n\r\n${stranger.privateKey}\r\n# the right one\r\n ${ours.privateKey} \r\n`
  for (const content of [utf8(text), Buffer.from(text, 'utf16le')]) {
    await write('d/key', content)
    expect(await verify()).toMatchObject({ records: 4 })
  }
})

test.each([
  ['another key', stranger.privateKey, `is not encrypted to the key in d/key (public key ${stranger.publicKey})`],
  ['a public key', ours.publicKey, 'has a public key in line 1'],
  ['a cut key', `# key\n${ours.privateKey.slice(0, -1)}`, 'has a cut key or other text in line 2'],
  ['only comments', '# key\n', 'holds no key'],
])('a key file with %s is refused, and no private key is repeated', async (_, content, message) => {
  await save()
  await write('d/key', utf8(content))
  const error = await verify().catch((thrown) => thrown)
  expect(error).toMatchObject({ code: 'InvalidArgument', message: expect.stringContaining(message) })
  expect(error.message).not.toMatch(/AGE-SECRET-KEY-1\w/)
})

test('the refusal of a wrong post-quantum key shows only the start of its public key', async () => {
  await save()
  await write('d/key', utf8(await generateHybridIdentity()))
  await expect(verify()).rejects.toThrow(/\(public key age1pq1\w{33}\.{3}\), or its header is damaged/)
})

test('a missing key file, and a private or mistyped key in place of a public one, are named', async () => {
  await save()
  await expect(verifyBackup(files, 'd/backup')).rejects.toThrow('d/backup is encrypted; give the file')
  await expect(verifyBackup(files, 'd/backup', { keyFile: 'd/none' })).rejects.toThrow('d/none does not exist')
  await expect(checkPublicKeys([ours.privateKey], '--to')).rejects.toThrow(/^--to: this is a private key; [a-z ,]+1$/)
  await expect(checkPublicKeys([ours.publicKey.slice(0, -1)], '--to')).rejects.toThrow('mistyped or cut')
})

test('a file that is cut, changed or extended anywhere is refused', async () => {
  await save()
  const whole = await files.readFile('d/backup')
  const place = fc.oneof(fc.nat(300), fc.nat(whole.length - 1))
  const faults = [
    (at) => whole.subarray(0, at),
    (at) => whole.map((byte, i) => (i === at ? byte ^ 1 : byte)),
    (at) => concatBytes([whole, new Uint8Array(1 + (at % 40))]),
  ]
  await fc.assert(
    fc.property(place, fc.constantFrom(...faults), async (at, fault) => {
      await write('d/backup', fault(at))
      await expect(verify()).rejects.toMatchObject({ code: expect.stringMatching(/SnapshotInvalid|InvalidArgument/) })
    }),
    { numRuns: 40 },
  )
})

test('a disk that stores other bytes than it was given is noticed without the private key', async () => {
  await save()
  const open = files.open.bind(files)
  files.open = async (path, options) => {
    const file = await open(path, options)
    const store = file.write.bind(file)
    file.write = (at, data) => store(at, at > 70_000 ? data.toReversed() : data)
    return file
  }
  await expect(save()).rejects.toMatchObject({ code: 'SnapshotInvalid' })
  expect(await files.list('d')).toEqual(['backup', 'key'])
  expect(await verify()).toMatchObject({ records: 4 })
})

test("a disk that changes the header's entry for the writer's own key is reported as damage", async () => {
  const open = files.open.bind(files)
  files.open = async (path, options) => {
    const file = await open(path, options)
    const store = file.write.bind(file)
    const changed = (data) => Buffer.from(latin1(data).replace(/(.*)-> X25519/s, '$1-> Y25519'), 'latin1')
    file.write = (at, data) => store(at, at === 0 ? changed(data) : data)
    return file
  }
  await expect(save()).rejects.toMatchObject({ code: 'SnapshotInvalid' })
})

test('a full disk ends the source, which was read only a little ahead', async () => {
  files.capacityBytes = 200_000
  let taken = 0
  let isEnded = false
  async function* counted() {
    try {
      for await (const chunk of snapshot(1000)) {
        taken++
        yield chunk
      }
    } finally {
      isEnded = true
    }
  }
  const saving = saveBackup(files, 'd/backup', counted(), { encryptTo: [ours.publicKey] })
  await expect(saving).rejects.toMatchObject({ code: 'DiskFull' })
  expect({ isEnded, names: await files.list('d') }).toEqual({ isEnded: true, names: ['key'] })
  expect(taken).toBeLessThan(12)
})

test('a save does not replace a good backup with the partial file of an overlapping save', async () => {
  const options = { random: systemRandom }
  await saveBackup(files, 'd/backup', snapshot(1), options)
  const rename = files.rename.bind(files)
  let later: Promise<unknown>
  let goOn: () => void
  vi.spyOn(files, 'rename').mockImplementationOnce(async (from, to) => {
    await new Promise<void>((begun) => {
      async function* slow() {
        begun()
        await new Promise<void>((resolve) => (goOn = resolve))
        yield* snapshot(3)
      }
      later = saveBackup(files, 'd/backup', slow(), options)
    })
    return rename(from, to)
  })
  const earlier = await saveBackup(files, 'd/backup', snapshot(2), options).catch((error) => error)
  expect(await verify()).toMatchObject({ records: 1 })
  expect(earlier.message).toContain('another save')
  goOn()
  await later
  expect(await verify()).toMatchObject({ records: 3 })
  expect(await files.list('d')).toEqual(['backup', 'key'])
})
