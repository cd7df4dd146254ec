/** What the build does to the script leaves its meaning alone. */
import { runInNewContext } from 'node:vm'
import { transformSync } from 'esbuild'
import { expect, test } from 'vitest'
import { innerNames, platformNames, withNumberedPrivates } from '../../src/bundling/names.ts'
import { shaken } from '../../src/bundling/shake.ts'
import { without } from '../../src/bundling/unreached.ts'

const outside = platformNames()
const run = (code: string): unknown => runInNewContext(transformSync(code, { loader: 'ts' }).code)

test('a method that nobody names goes, with what only it needs; one that a string, a table or the language names stays', () => {
  const code = `
    function helper() { return 'only for the unused' }
    class A {
      unused() { return helper() + this.alsoUnused() }
      alsoUnused() {}
      called() { return this.inner() }
      inner() { return 1 }
      byText() { return 2 }
      byTable() { return 3 }
      toString() { return '4' }
    }
    function made() { return { unusedToo() {}, pull() {}, onTap() {}, taken: () => 5 } }
    const [a, { taken }] = [new A(), made()];
    [a.called(), a['byText'](), ...Object.keys({ byTable: 0 }).map((name) => a[name]()), a + '', taken(), Object.keys(made())].join()`
  const small = shaken(code, outside)
  expect(small).not.toMatch(/unused|helper/i)
  expect(run(small)).toBe('1,2,3,4,5,pull,onTap,taken')
})

test('private members are numbered, unless something else than this object may be meant', () => {
  const code = `
    class A {
      private own = 1
      private shared = 2
      private quoted = 3
      private nested = 4
      sum(other: A) {
        const { own } = this
        return [own, this.own, other.shared, { nested: 5, get() { return this.nested } }.get(), this.nested]
      }
    }
    class B extends A { private more = 6; all() { return [...this.sum(new A()), this.more] } }
    [new B().all(), new A()['quoted']].join()`
  const numbered = withNumberedPrivates('a.ts', code, new Set(['quoted']))
  expect(numbered).not.toContain('this.own')
  expect(run(numbered)).toBe('1,1,2,5,4,6,3')
})

test('no name is shortened that may be in data, or that the browser knows', () => {
  const open = `
    class A { go() { return [this.own, this.shown, this.inText, 'inText'] } }
    const { unpacked } = answer.fromNode.shown
    send({ sent: 1, keyOfTable: () => 1, onTap() {} }, new A().mine(), element.getBoundingClientRect(), props.onTap())`
  const sealed = 'const span = { startLv: 1, sent: 2 }; span.startLv + span.sent'
  expect(innerNames(`${open};${sealed}`, open, outside).toSorted()).toEqual(['mine', 'own', 'startLv'])
})

test('what is declared unreached throws its name, and a name that is not there ends the build', () => {
  const code = 'class A { gone() { return 1 } }; new A().gone()'
  expect(() => run(without(['gone'], 'a.ts', code))).toThrow('built without gone()')
  expect(() => without(['renamed'], 'a.ts', code)).toThrow('a.ts has no renamed')
})
