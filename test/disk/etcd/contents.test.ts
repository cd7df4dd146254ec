/** What arrives in the state when a snapshot of etcd is restored. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { latin1 } from '../../../base/index.ts'
import { deletion, lease, message, put, snapshot } from './snapshot-file.ts'
import { load } from './load.ts'

describe('the state', () => {
  test('has the last value of each key that is not deleted, with its revisions and version', async () => {
    const changes = fc.array(fc.tuple(fc.constantFrom(...'abcdefgh'.split('')), fc.option(fc.nat(2000))), {
      maxLength: 60,
      size: 'max',
    })
    await fc.assert(
      fc.property(changes, async (all) => {
        const model = new Map()
        const records = all.map(([key, length], at) => {
          const mod = at + 2
          const { create = mod, version = 0 } = model.get(key) ?? {}
          model.delete(key)
          if (length === null) return deletion(mod, key)
          model.set(key, { value: key.repeat(length), create, mod, version: version + 1 })
          return put(mod, key, key.repeat(length), model.get(key))
        })
        const found = await load(snapshot({ key: records }))
        const seen = found.records.map(({ key, value, createRevision, modRevision, version }) => [
          latin1(key),
          { value: latin1(value), create: createRevision + 1, mod: modRevision + 1, version },
        ])
        expect(new Map(seen)).toEqual(model)
        expect(found.etcd).toMatchObject({ keys: model.size, revision: all.length + 1 })
      }),
      { numRuns: 40 },
    )
  })

  test('keeps a key whose lease is missing, and the remaining time that etcd has recorded', async () => {
    const { machine, records } = await load(
      snapshot({ key: [put(2, 'a', '', { lease: 9n })], lease: [lease(8n, 60, 7)] }),
    )
    expect([records[0].lease, machine.nextDeadline]).toEqual([0, 7000])
  })

  test('adds up the permissions for one range, and leaves out those without keys', async () => {
    const permissions = [message(0, 'a', 'b'), message(1, 'a', 'b'), message(2, 'z', 'c'), message(0, '', '\0')]
    const { machine } = await load(
      snapshot({ authRoles: [['r', message('r', permissions)]], authUsers: [['u', message('u', '', ['gone', 'r'])]] }),
    )
    expect(machine.auth.user('u').roles).toEqual(['r'])
    expect(machine.auth.role('r').permissions).toEqual([
      { access: 'read', key: '\0', rangeEnd: '\0' },
      { access: 'readwrite', key: 'a', rangeEnd: 'b' },
    ])
  })
})
