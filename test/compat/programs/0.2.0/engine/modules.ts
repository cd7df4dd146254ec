/**
 * Deployed programs: one with two versions, one that was rolled back, and one that was removed. The modules differ in STEP:
 *
 *   (module
 *     (import "nitro" "get_int" (func $get (param i32 i32) (result i64)))
 *     (import "nitro" "put_int" (func $put (param i32 i32 i64)))
 *     (import "nitro" "return_int" (func $return (param i64)))
 *     (memory (export "memory") 1)
 *     (data (i32.const 0) "count")
 *     (func (export "add")
 *       (call $put (i32.const 0) (i32.const 5) (i64.add (call $get (i32.const 0) (i32.const 5)) (i64.const STEP)))
 *       (call $read))
 *     (func $read (export "read")
 *       (call $return (call $get (i32.const 0) (i32.const 5)))))
 */
import { print } from './output.ts'
import type { Subject } from './subject.ts'

const sharedSections =
  'AGFzbQEAAAABFARgAn9/AX5gA39/fgBgAX4AYAAAAjQDBW5pdHJvB2dldF9pbnQAAAVuaXRybwdwdXRfaW50AAEFbml0cm8KcmV0dXJuX2ludAACAwMCAwMFAwEAAQcXAwZtZW1vcnkCAANhZGQAAwRyZWFkAAQK'
const addsOne = Buffer.from(
  `${sharedSections}IAITAEEAQQVBAEEFEABCAXwQARAECwoAQQBBBRAAEAILCwsBAEEACwVjb3VudA==`,
  'base64',
)
const addsTen = Buffer.from(
  `${sharedSections}IAITAEEAQQVBAEEFEABCCnwQARAECwoAQQBBBRAAEAILCwsBAEEACwVjb3VudA==`,
  'base64',
)
const addsHundred = Buffer.from(
  `${sharedSections}IQIUAEEAQQVBAEEFEABC5AB8EAEQBAsKAEEAQQUQABACCwsLAQBBAAsFY291bnQ=`,
  'base64',
)

const names = ['replaced', 'reverted', 'removed'] as const

export const modules: Subject = {
  async write({ node: { admin, programs } }) {
    for (const module of [addsOne, addsTen]) {
      await Promise.all(names.map((name) => admin.deployProgram(name, module)))
      for (const name of names) await programs.call(name, 'add', {})
    }
    await admin.rollbackProgram('reverted')
    await programs.call('reverted', 'add', {})
    await admin.removeProgram('removed')
  },

  async read({ node: { admin, programs, store } }) {
    for (const { name, version, origin, methods, bytes } of await admin.listPrograms()) {
      print(`program ${name}`, { version, origin, methods, bytes, count: await programs.query(name, 'read', {}) })
    }
    for (const name of names) print(`key ${name}/count`, (await store.get(`${name}/count`))?.text())
  },

  async extend({ node: { admin, programs } }) {
    print('the version in force gives', await programs.call('replaced', 'add', {}))
    await admin.rollbackProgram('replaced')
    print('the version before it gives', await programs.call('replaced', 'add', {}))
    await admin.deployProgram('reverted', addsHundred)
    print('a new version gives', await programs.call('reverted', 'add', {}))
  },
}
