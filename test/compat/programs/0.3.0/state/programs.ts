/**
 * A program whose methods read the clock, pass a wrong option and never end, and a module that needs its initialization:
 *
 *   (module
 *     (import "nitro" "return_int" (func $return (param i64)))
 *     (memory (export "memory") 1)
 *     (func (export "_initialize") (i64.store (i32.const 0) (i64.const 42)))
 *     (func (export "read") (call $return (i64.load (i32.const 0)))))
 */
import { defineProgram } from 'nitrostate'
import { print, printVarying } from '../../0.2.0/engine/output.ts'
import { outcomeOf } from '../outcome.ts'
import type { Subject } from './subject.ts'

export const initialized = Buffer.from(
  'AGFzbQEAAAABCAJgAX4AYAAAAhQBBW5pdHJvCnJldHVybl9pbnQAAAMDAgEBBQMBAAEHHwMGbWVtb3J5AgALX2luaXRpYWxpemUAAQRyZWFkAAIKFQIJAEEAQio3AwALCQBBACkDABAACw==',
  'base64',
)

export const diary = defineProgram({
  name: 'diary',
  version: 1,
  methods: {
    stamp: (tx) => tx.put('stamped', String(Date.now())),
    expire: (tx) => tx.put('refused', 'by its option', { ttl: 1000 } as object),
    spin(tx) {
      tx.put('refused', 'by its time')
      for (;;);
    },
  },
})

export const programs: Subject = {
  async write({ node }) {
    const outcomes: string[] = []
    for (const method of ['stamp', 'expire', 'spin'])
      outcomes.push(await outcomeOf(node.programs.call('diary', method, null)))
    await node.store.put('outcomes', outcomes.join(' '))
    await node.admin.deployProgram('initialized', initialized)
  },

  async read({ node: { store } }) {
    printVarying('the time of a method', (await store.get('stamped'))?.text())
    print('calls', (await store.get('outcomes'))?.text())
    print('the failed calls have written', (await store.get('refused'))?.text() ?? 'nothing')
  },

  async extend({ node }) {
    print('the module gives', await node.programs.call('initialized', 'read', {}))
  },
}
