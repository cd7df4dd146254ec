/** The main results of `snapshot revert` and `history --prefix`, on a real node. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import * as etcd from '../disk/etcd/snapshot-file.ts'
import { longTtlMs, openRevertNode } from './revert-node.ts'
import { afterMistake } from './revert-mistake.ts'

describe('from history', () => {
  test('a range is put back in one revision, without its unchanged keys, and the printed command undoes that', async () => {
    const { revert, run, contents, store, rev, workDirectories } = await afterMistake()
    const [wrong, same] = [await contents(), await store.get('a/same')]
    const { code, result, err } = await revert(`--prefix a/ --rev ${rev} --delete-new`)
    expect(code).toBe(0)
    expect(result).toEqual({
      created: 1,
      updated: 1,
      deleted: 1,
      unchanged: 1,
      kept: 0,
      skipped: 0,
      conflicts: 0,
      transactions: 1,
      revision: rev + 5,
      undoRevision: rev + 4,
    })
    expect(await contents()).toEqual({ 'a/changed': 'old', 'a/deleted': 'old', 'a/same': 'old', a0: 'new' })
    expect((await store.get('a/same'))?.modRevision).toBe(same?.modRevision)
    expect(workDirectories()).toEqual([])
    await run(/To undo this: nitrostate (.*)/.exec(err)?.[1] ?? '')
    expect(await contents()).toEqual(wrong)
  })

  test('keys that were created since stay, and the command names the flag that deletes them', async () => {
    const { revert, contents, rev } = await afterMistake()
    expect((await revert(`--prefix a/ --rev ${rev}`)).err).toContain('"--delete-new"')
    expect(await contents()).toMatchObject({ 'a/changed': 'old', 'a/created': 'new' })
  })

  test('a dry run lists the changes and makes none', async () => {
    const { revert, revision, rev } = await afterMistake()
    const { result, err } = await revert(`--prefix a/ --before ${rev + 1} --delete-new --dry-run`)
    expect(result).toEqual([
      { action: 'delete', key: 'a/created', modRevision: rev + 3 },
      { action: 'update', key: 'a/changed', modRevision: rev + 2 },
      { action: 'create', key: 'a/deleted' },
    ])
    expect(err).toContain('would create 1 key, update 1 and delete 1 (1 unchanged')
    expect(await revision()).toBe(rev + 4)
  })
})

describe('other writers', () => {
  test.each(['beforePage', 'beforeWrite'])('keys that change %s are named and left as they are', async (moment) => {
    const { revert, fill, contents, rev } = await afterMistake()
    const theirs = { 'a/changed': 'theirs', 'a/created': 'theirs', 'a/deleted': 'theirs' }
    const { code, result, err } = await revert(`--all --rev ${rev} --delete-new`, {
      [moment]: (count) => count === 1 && fill(theirs),
    })
    expect([code, result.conflicts, result.updated]).toEqual([1, 3, 1])
    for (const key of Object.keys(theirs)) expect(err).toContain(`changed meanwhile: ${key}\n`)
    expect(await contents()).toEqual({ ...theirs, 'a/same': 'old', a0: 'old' })
  })
})

describe('leases', () => {
  async function afterLeasedKeysWereDeleted() {
    const on = await openRevertNode()
    const [alive, ended] = [1000, 2000]
    for (const id of [alive, ended]) await on.node.leases.grant({ id, ttlMs: longTtlMs })
    await on.store.put('alive', 'v', { lease: alive })
    await on.store.put('ended', 'v', { lease: ended })
    const { revision: rev } = await on.store.put(`mutex/${alive.toString(16)}`, '', { lease: alive })
    await on.node.leases.revoke(ended)
    await on.store.deleteRange({ all: true })
    await on.store.put('heartbeat', 'v', { lease: alive })
    await on.store.put(`election/${alive}`, 'v', { lease: alive })
    const leases = async () =>
      Object.fromEntries((await on.store.range()).entries.map((one) => [one.keyText(), one.lease]))
    return { ...on, rev, leases }
  }

  test.each([
    ['skip', { heartbeat: 1000, 'election/1000': 1000 }, '3 keys with a lease'],
    ['attach', { alive: 1000, 'election/1000': 1000 }, '1 key whose lease has ended'],
    ['permanent', { alive: 1000, ended: 0, 'election/1000': 1000 }, '2 keys of locks or elections'],
  ])(
    '--leased %s never touches the locks of etcd, and makes no key permanent unasked',
    async (policy, wanted, says) => {
      const { revert, leases, rev } = await afterLeasedKeysWereDeleted()
      const line = `--all --rev ${rev} --delete-new${policy === 'skip' ? '' : ` --leased ${policy}`}`
      expect(await revert(line)).toMatchObject({ code: 0, err: expect.stringContaining(says) })
      expect(await leases()).toEqual(wanted)
      expect((await revert(line)).result.transactions).toBe(0)
    },
  )
})

describe('from a backup', () => {
  test('one of etcd gives its newest values, without its locks', async () => {
    const { revert, contents, directory } = await openRevertNode()
    const lease = 0x694d7a1b2c3d4e5fn
    const key = [
      etcd.put(2, 'a', 'old'),
      etcd.put(3, 'a', 'new', { create: 2, version: 2 }),
      etcd.put(4, 'gone', 'v'),
      etcd.deletion(5, 'gone'),
      etcd.put(6, 'ttl', 'v', { lease }),
      etcd.put(7, `lock/${lease.toString(16)}`, '', { lease }),
    ]
    const file = join(directory, 'etcd.db')
    writeFileSync(file, etcd.snapshot({ key, lease: [etcd.lease(lease, 60)] }))
    expect((await revert(`--all --from ${file}`)).err).toContain('the backup is of etcd')
    expect((await revert(`--all --from ${file} --other-cluster --leased permanent`)).code).toBe(0)
    expect(await contents()).toEqual({ a: 'new', ttl: 'v' })
  })
})

describe('history --prefix', () => {
  test('lists what each revision did to the range, newest first', async () => {
    const { run, rev } = await afterMistake()
    expect(JSON.parse((await run('history --prefix a/ --limit 3 -o json')).out)).toEqual([
      { revision: rev + 3, created: 1, updated: 0, deleted: 0, key: 'a/created' },
      { revision: rev + 2, created: 0, updated: 1, deleted: 0, key: 'a/changed' },
      { revision: rev + 1, created: 0, updated: 0, deleted: 1, key: 'a/deleted' },
    ])
    expect((await run('history --prefix a/ --deletes -o value')).out).toBe(`${rev + 1}\n`)
    expect((await run(`history --prefix a/ --rev ${rev} --limit 1 -o value`)).out).toBe('3\n')
    expect((await run('history --prefix b/')).code).toBe(3)
    for (const line of ['history', 'history a --prefix a', 'history a --deletes'])
      expect((await run(line)).code).toBe(2)
  })
})
