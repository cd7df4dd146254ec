/** Devices of the packed releases work in one mesh with those of this build, while the cluster drops the document's history. */
import { mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { connect } from '../../../src/client/index.ts'
import { openMesh } from '../../../src/platform/mesh/index.ts'
import { packedReleases } from '../../compat/builds.ts'
import { unpacked } from '../../sim/run/older.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { proxyTo } from '../mesh/proxy.ts'

const current = { connect, openMesh }
const patience = { timeoutMs: 60_000 }
const textOf = (note): string => note.text('body').toString()
const shows = (text: string, ...notes): Promise<unknown> =>
  until(
    `all show "${text}"`,
    () =>
      expect(
        notes.every((one) => textOf(one) === text),
        notes.map(textOf).join(' | '),
      ) ?? true,
    patience,
  )

const prefix = (doc): void => doc.text('body').insert(0, 'New ')
function correct(doc): void {
  doc.text('body').delete(11, 3)
  doc.text('body').insert(11, '20')
}

export async function releases(report: Report, cluster: Cluster, directory: string): Promise<void> {
  if (!process.env['NITROSTATE_RELEASES'])
    return report.note('older devices are left out: NITROSTATE_RELEASES is not set')
  for (const release of packedReleases().filter(({ version }) => ['0.2.0', '0.3.0'].includes(version))) {
    const folder = unpacked(release)
    const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
    const load = (entry: string) => import(pathToFileURL(join(folder, exports[entry].default)).href)
    const old = { ...(await load('.')), ...(await load('./mesh')) }
    await using node = await old.openNode({ listen: '127.0.0.1:0' })
    await node.ready()
    const usual = {
      address: cluster.at('n1').address,
      office: old,
      ann: current,
      ben: current,
      returning: ['ann', 'ben'],
    }
    const corrected = { edit: correct, wanted: 'Plan. Give 20 mg daily.' }
    const prefixed = { edit: prefix, wanted: 'New Plan. Give 500 mg daily.' }
    const trials = {
      'reads what two new devices have rebased': corrected,
      'is the node that takes and compacts it': { ...corrected, address: node.address, returning: ['ann'] },
      'rebases its own change, which takes effect once': { ...prefixed, ann: old },
      'commits the rebased change of a device that has only the mesh': { ...prefixed, ben: old, returning: ['ben'] },
      'has written the sentence, so a correction is refused whole and kept': {
        ann: old,
        edit: correct,
        // These releases rebase their last change without the text that peers have deleted from it.
        wanted: 'Plan. Give  mg daily.',
        isRefused: true,
      },
    }
    report.section(`release ${release.version}`)
    for (const [name, trial] of Object.entries(trials))
      await report.check(name, () => collaborate(mkdtempSync(join(directory, 'mixed-')), { ...usual, ...trial }))
    await report.check('brings a change that a new device has committed too, which takes effect once', () =>
      commitTwice(mkdtempSync(join(directory, 'twice-')), usual.address, old),
    )
    await report.check('does the same with a node of that release', () =>
      commitTwice(mkdtempSync(join(directory, 'twice-')), node.address, old, false),
    )
    await report.check('edits a document that has had 1,100 writers, and so does a device that was away', () =>
      crowded(`crowded-${release.version}`, usual.address, old),
    )
  }
}

/** Ann writes a sentence and Ben edits, both without the cluster, which then forgets the history. */
async function collaborate(folder: string, trial): Promise<void> {
  const key = folder.slice(-12)
  await using office = await trial.office.connect({ endpoints: [trial.address] })
  const note = await office.store.doc(key)
  await note.change((doc) => doc.text('body').insert(0, 'Plan. ')).anchored()
  const start = async (name: string, options) => {
    const link = await proxyTo(Number(trial.address.split(':')[1]))
    const mesh = await trial[name].openMesh({ name: key, ...options })
    const warnings = []
    const more = trial[name] === current ? { onWarning: (one) => warnings.push(one) } : {}
    const where = { endpoints: [link.address], followLeader: false, storage: join(folder, name) }
    const client = await trial[name].connect({ ...where, ...more, mesh })
    const close = (): Promise<void> => client.close().finally(() => mesh.close())
    return { link, mesh, warnings, note: await client.store.doc(key), [Symbol.asyncDispose]: close }
  }
  await using ann = await start('ann', { listen: '127.0.0.1:0' })
  await using ben = await start('ben', { join: [ann.mesh.address] })
  await shows('Plan. ', ann.note, ben.note)
  for (const { link } of [ann, ben]) link.set(true)
  ann.note.change((doc) => doc.text('body').insert(6, 'Give 500 mg daily.'))
  await shows(textOf(ann.note), ben.note)
  const receipt = ben.note.change(trial.edit)
  const agreed = textOf(ben.note)
  await shows(agreed, ann.note)
  await note.change((doc) => doc.counter('views').add(1)).anchored()
  await office.store.forgetDoc(key)
  for (const name of trial.returning) ({ ann, ben })[name].link.set(false)
  await shows(trial.wanted, note, ann.note, ben.note)
  for (const { link } of [ann, ben]) link.set(false)
  await until('nothing is pending', () => ann.note.open + ben.note.open === 0, patience)
  await office.store.forgetDoc(key)
  const value = (await note.read()).value()
  expect(value.body === trial.wanted && Object.keys(value).length === 2, JSON.stringify(value))
  expect(receipt.state === (trial.isRefused ? 'refused' : 'anchored'), `the receipt is ${receipt.state}`)
  if (trial.isRefused)
    await until(
      'the copy is kept',
      () => ben.warnings.some(({ kept }) => kept && textOf(kept.read()) === agreed),
      patience,
    )
}

async function deviceOf(release, address: string, key: string, options) {
  const link = await proxyTo(Number(address.split(':')[1]))
  const client = await release.connect({ endpoints: [link.address], followLeader: false, ...options })
  return { link, note: await client.store.doc(key), [Symbol.asyncDispose]: () => client.close() }
}

/** Ann never reaches the cluster again. Ben and an old device each take her sentence there. */
async function commitTwice(folder: string, address: string, old, hasFlag = true): Promise<void> {
  const key = folder.slice(-12)
  await using office = await connect({ endpoints: [address] })
  const note = await office.store.doc(key)
  await note.change((doc) => doc.text('body').insert(0, 'Plan. ')).anchored()
  await using mesh = await openMesh({ name: key, listen: '127.0.0.1:0' })
  await using ann = await deviceOf(current, address, key, { mesh, storage: join(folder, 'ann') })
  await using bens = await openMesh({ name: key, join: [mesh.address] })
  await using ben = await deviceOf(current, address, key, { mesh: bens, storage: join(folder, 'ben') })
  await shows('Plan. ', ann.note, ben.note)
  for (const { link } of [ann, ben]) link.set(true)
  ann.note.change((doc) => doc.text('body').insert(6, 'Rest.'))
  await shows('Plan. Rest.', ben.note)
  await bens.close()
  await note.change(prefix).anchored()
  await office.store.forgetDoc(key)
  const storage = join(folder, 'old')
  {
    await using reader = await deviceOf(old, address, key, { storage })
    await shows('New Plan. ', reader.note)
  }
  const link = await proxyTo(Number(address.split(':')[1]))
  link.set(true)
  await using olds = await old.openMesh({ name: key, join: [mesh.address] })
  await using courier = await old.connect({ endpoints: [link.address], followLeader: false, mesh: olds, storage })
  const carried = await courier.store.doc(key)
  await shows('New Plan. Rest.', carried)
  ben.link.set(false)
  await shows(hasFlag ? 'New Plan. Rest.' : 'New Plan. ', note, ben.note)
  ann.note.change((doc) => doc.text('body').insert(15, ' Eat.'))
  link.set(false)
  await shows('New Plan. Rest. Eat.', note, ann.note, carried)
}

async function crowded(key: string, address: string, old): Promise<void> {
  await using office = await connect({ endpoints: [address] })
  const visit = async (): Promise<void> => {
    await using note = await office.store.doc(key)
    await note.change((doc) => doc.counter('views').add(1)).anchored()
  }
  await visit()
  await using mesh = await openMesh({ name: key, listen: '127.0.0.1:0' })
  await using bens = await openMesh({ name: key, join: [mesh.address] })
  await using ann = await deviceOf(current, address, key, { mesh })
  await using ben = await deviceOf(current, address, key, { mesh: bens })
  for (const { link } of [ann, ben]) link.set(true)
  const receipt = ann.note.change((doc) => doc.text('body').insert(0, 'Plan.'))
  await shows('Plan.', ben.note)
  for (let visits = 1; visits <= 1_100; visits++) {
    await visit()
    if (visits % 100 === 0) await office.store.forgetDoc(key)
  }
  ann.link.set(false)
  await receipt.anchored()
  await using reader = await deviceOf(old, address, key, {})
  await reader.note.change(prefix).anchored()
  await shows('New Plan.', ann.note, reader.note)
  expect(Object.keys(reader.note.value()).length === 2, 'the old release shows the records')
}
