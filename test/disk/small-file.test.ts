import { expect, test, vi } from 'vitest'
import { NitroError, replaceFile, text, utf8 } from '../../base/index.ts'
import { MemoryFiles, SmallFile } from '../../src/disk/index.ts'

async function written(erases = false) {
  const files = new MemoryFiles()
  await files.makeDirectory('data')
  const file = new SmallFile(files, 'data', 'note', erases)
  await file.write(utf8('first'))
  const put = (content) => replaceFile(files, 'data', 'note', utf8(content))
  return { files, file, put, onDisk: async () => text(await files.readFile('data/note')) }
}

test.each(['', 'firs', 'first and more', 'other', undefined])(
  'a file that has become %j is written again, once',
  async (content) => {
    const { file, files, onDisk, put } = await written()
    await (content === undefined ? files.remove('data/note') : put(content))
    expect([await file.mend(), await onDisk(), await file.mend()]).toEqual([true, 'first', false])
  },
)

test('a file that the disk cannot read is written again, but a lack of descriptors is no damage', async () => {
  const { file, files } = await written()
  const fail = (errno) =>
    vi.spyOn(files, 'open').mockRejectedValueOnce(new NitroError('DiskFailed', errno, { details: { errno } }))
  fail('EIO')
  expect(await file.mend()).toBe(true)
  fail('EMFILE')
  await expect(file.mend()).rejects.toThrow('EMFILE')
  expect(await file.mend()).toBe(false)
})

test('a repair does not overwrite a write that begins while it reads', async () => {
  const { file, onDisk, put } = await written()
  await put('damage')
  const [before, , after] = await Promise.all([file.mend(), file.write(utf8('second')), file.mend()])
  expect([before, after, await onDisk()]).toEqual([true, false, 'second'])
})

test('a repair does not undo a write that has failed after its rename', async () => {
  const { file, files, onDisk } = await written()
  vi.spyOn(files, 'syncDirectory').mockRejectedValueOnce(new Error('no sync'))
  await expect(file.write(utf8('second'))).rejects.toThrow('no sync')
  expect([await file.mend(), await onDisk()]).toEqual([false, 'second'])
})

test('a repair makes up for a write in the background that has failed', async () => {
  const { file, files, onDisk } = await written()
  const errors = []
  vi.spyOn(files, 'rename').mockRejectedValueOnce('no rename')
  expect(await file.tryWrite(utf8('second'), (error) => errors.push(error))).toBe(false)
  expect([errors, await file.mend(), await onDisk()]).toEqual([['no rename'], true, 'second'])
})

test('content that its reader refuses is never written back', async () => {
  const { files, put } = await written()
  const file = new SmallFile(files, 'data', 'note')
  await file.read(() => undefined)
  await put('other')
  expect(await file.mend()).toBe(false)
})

test('the repair of a secret erases its damaged bytes', async () => {
  const { file, files, put } = await written(true)
  await put('firsT')
  const old = await files.open('data/note')
  await file.mend()
  expect([...(await old.read(0, 5))]).toEqual([0, 0, 0, 0, 0])
})
