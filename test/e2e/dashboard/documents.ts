/** A document that two pages and a program change. */
import { expect, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { act, button, expectText, hostile, link } from './acting.ts'
import type { Stage } from './stage.ts'

export async function documents(report: Report, stage: Stage): Promise<void> {
  report.section('documents')
  const site = await stage.dev()
  await using note = await site.client.store.doc('notes/7')
  const begun = note.change((doc) => {
    doc.text('body').insert(0, 'first\r\nlast')
    doc.counter('likes').add(2)
    doc.map('about').set(hostile, hostile)
  })
  await begun.anchored()
  const [left, right] = await Promise.all([
    stage.open(site, '#/data/documents'),
    stage.open(site, '#/data/documents?key=notes/7'),
  ])
  const [one, other] = [left.page.getByLabel('body'), right.page.getByLabel('body')]

  await report.check('two pages that type at the same time show the same, with every letter in its place', async () => {
    await link(left, 'notes/7').click()
    await Promise.all([one.press('Control+Home'), other.press('Control+End')])
    const typing = { delay: 30 }
    await Promise.all([
      left.page.keyboard.type('from the left 🙂 ', typing),
      right.page.keyboard.type(' and from the right', typing),
    ])
    const wanted = 'from the left 🙂 first\r\nlast and from the right'
    let texts: readonly string[] = []
    const agree = async (): Promise<boolean> => {
      texts = [await one.inputValue(), await other.inputValue(), note.text('body').toString()]
      return texts.every((text) => text.replace('␍', '\r') === wanted)
    }
    await until('all have the same text', agree, { why: () => texts.join('\n') })
  })

  if (stage.isShort) return
  await report.check('other values are changed and added, and <img onerror> in them stays text', async () => {
    await act(left, button(left.page.getByRole('group', { name: 'likes' }), 'Change'), { Value: '5' })
    await act(right, 'Add a value', { Name: 'tags', Kind: 'list', Value: '["a", "b"]' })
    await Promise.all([right.shows(/likes\s+counter\s+Change\s+5/), left.shows('["a", "b"]')])
    await until('the program has both', () => note.counter('likes').value === 5n && note.list('tags').length === 2)
    await expectText(left)
    await left.audit('a document')
  })

  await report.check('a text that is emptied can be typed on', async () => {
    await one.fill('')
    await until('it is empty', async () => (await other.inputValue()) === '')
    await left.shows(/^saved/m)
    await left.page.keyboard.type('anew')
    await until('it is there', async () => (await other.inputValue()) === 'anew')
  })

  await report.check('the other page is told of a deletion; a new document begins with its first value', async () => {
    await act(left, 'Delete')
    await right.shows('This document was deleted.')
    await act(left, 'New document', { Name: hostile })
    await act(left, 'Add a value', { Name: 'body', Value: 'hello' })
    await link(right, hostile).waitFor()
    expect((await site.commands.ok(['doc', 'get', hostile, 'body'])) === 'hello', 'it has another text')
    await Promise.all([expectText(left), expectText(right)])
  })
}
