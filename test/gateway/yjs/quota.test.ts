/** Yjs editors in a cluster whose quota is reached. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import * as Y from 'yjs'
import { HocuspocusPage, socketTo } from './hocuspocus-page.ts'
import { YjsWorld } from './world.ts'

const world = new YjsWorld()
beforeEach(() => world.open())
afterEach(() => world.close())

const [old, pasted] = ['a'.repeat(20_000), 'b'.repeat(15_000)]

/** An editor whose edit was refused, and another document on its connection. */
async function refusedEditor(edit = (page: HocuspocusPage) => page.type(pasted), options = {}) {
  const socket = socketTo(world, await world.gateway(options))
  const [ann, other] = [new HocuspocusPage(world, socket, 'a'), new HocuspocusPage(world, socket, 'b')]
  await world.until(() => ann.isSaved && other.isSaved)
  ann.type(old)
  await world.until(() => ann.isSaved)
  await world.node.admin.configure({ quotaBytes: (await world.node.admin.usage()).bytes + 5_000 })
  edit(ann)
  await world.until(() => ann.errors.length > 0 || ann.closeCodes.length > 0)
  expect([ann.errors, ann.closeCodes, ann.isSaved]).toMatchObject([[{ code: 'NoSpace' }], [], false])
  return { ann, other }
}

async function expectSaved(page: HocuspocusPage, text: string): Promise<void> {
  await world.until(() => (world.tick(), page.isSaved))
  expect([await world.logged('a'), page.errors.length, page.closeCodes]).toEqual([text, 1, []])
}

test('other documents go on, and the edit is saved without a further one when there is room again', async () => {
  const { ann, other } = await refusedEditor()
  other.type('x')
  await world.until(() => (world.tick(), other.isSaved))
  await world.node.admin.configure({ quotaBytes: 0 })
  await expectSaved(ann, old + pasted)
})

test('the edit is saved once enough other content is deleted', async () => {
  const { ann } = await refusedEditor()
  // This also deletes a character that the log lacks.
  ann.body.delete(0, old.length + 1)
  await expectSaved(ann, pasted.slice(1))
})

test('later edits are saved once the paste is undone, although the editor keeps it for redoing', async () => {
  let history
  const paste = (page: HocuspocusPage) => {
    history = new Y.UndoManager(page.body)
    page.type(pasted)
  }
  const { ann } = await refusedEditor(paste, { gc: false })
  history.undo()
  ann.type('!')
  await expectSaved(ann, `${old}!`)
})

test('a refused replacement deletes nothing', async () => {
  const { ann } = await refusedEditor((page) =>
    page.provider.document.transact(() => {
      page.body.delete(0, 10_000)
      page.type(pasted)
    }),
  )
  ann.body.delete(0, 1)
  await world.until(async () => (world.tick(), (await world.logged('a')) !== old))
  expect([(await world.logged('a')).length, ann.isSaved]).toEqual([old.length - 1, false])
})
