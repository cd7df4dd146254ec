/** Runs the generator of the API reference on a small package. The gate checks that the real pages are current. */
import { spawnSync } from 'node:child_process'
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { emptyProject } from './empty-project.ts'

const sources = {
  index: `
    /** Runs a shop. */
    export { Cart, cart, open, limit as itemsMax } from './cart.ts'`,
  web: `
    export { Cart, cart, limit as itemsMax } from './cart.ts'
    /** Opens it in a page. */
    export function open(): void {}`,
  items: `
    /** Lists the goods. */
    import { limit } from './cart.ts'
    export { Cart, type Item } from './cart.ts'
    /** Größe ≤ {@link Cart.add}, unlike {@link Elsewhere}; see docs/sizes.md. */
    export const size: number = limit`,
  cart: `
    interface Internals { depth: number }
    interface Timing {
      /** The deadline. */
      readonly timeoutMs?: number | undefined
    }
    interface Options extends Timing { internals?: Internals }
    const table = { ${Array.from({ length: 50 }, (_, i) => `code${i}: 0`).join()} }
    /** Something to buy. */
    export interface Item { readonly id: \`item-\${number}\`; code: keyof typeof table }
    /** Keeps the accounts. */
    class Ledger { post(): void {} }
    class Basket { empty(): void {} }
    /** A list of items. */
    export class Cart extends Basket {
      ledger = new Ledger()
      /** The sum in cents. */
      total = 0
      private secret = 1
      protected inherited = 2
      #hidden = 3
      /** Adds one item. */
      add(item: Item): void
      /** Adds many items. */
      add(items: Item[]): void
      add(_: unknown) { this.total = this.secret + this.#hidden }
    }
    /** @deprecated Use the class. */
    export function cart() { return new Cart() }
    /** Opens it in Node. */
    export function open(_options: Options): void {}
    /** The most items. */
    export const limit = 10`,
}

const conditions = (name) => ({ default: `./dist/src/${name}.js`, types: `./dist/src/${name}.d.ts` })
const exports = {
  '.': { browser: conditions('web'), ...conditions('index') },
  './all/items': conditions('items'),
  './package.json': './package.json',
}

let project, folder, pages

const generate = (...args) =>
  spawnSync(process.execPath, ['--import', 'tsx', 'scripts/api/main.ts', ...args], { cwd: project, encoding: 'utf8' })
const readPages = () =>
  Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]))
const block = (code) => `\`\`\`ts\n${code}\n\`\`\``

beforeAll(() => {
  project = emptyProject()
  folder = join(project, 'docs/reference/api')
  writeFileSync(join(project, 'package.json'), JSON.stringify({ name: 'shop', type: 'module', exports }))
  writeFileSync(join(project, 'src/cli/main.ts'), '')
  for (const [name, text] of Object.entries(sources)) writeFileSync(join(project, `src/${name}.ts`), text)
  const { status, stderr } = generate()
  if (status !== 0) throw new Error(stderr)
  pages = readPages()
})

afterAll(() => rmSync(project, { recursive: true, force: true }))

test('each entry point has a page, which the index lists with the header of its source', () => {
  expect(Object.keys(pages).toSorted()).toEqual(['README.md', 'all-items.md', 'shop.md'])
  expect(pages['README.md']).toContain('| [`shop`](shop.md) | Runs a shop. |')
  expect(pages['README.md']).toContain('| [`shop/all/items`](all-items.md) | Lists the goods. |')
})

test('an export stands under its exported name, with its inferred type and its comment', () => {
  expect(pages['shop.md']).toContain(`${block('function cart(): Cart')}\n\n**Deprecated.** Use the class.`)
  expect(pages['shop.md']).toContain(`## itemsMax\n\n${block('const limit = 10')}\n\nThe most items.`)
})

test('public members are shown with each overload, and other members are not', () => {
  expect(pages['shop.md']).toContain('- `total: number`<br>\n  The sum in cents.')
  expect(pages['shop.md']).toContain(`### Cart.add\n\n${block('add(item: Item): void')}\n\nAdds one item.`)
  expect(pages['shop.md']).toContain(`${block('add(items: Item[]): void')}\n\nAdds many items.`)
  expect(pages['shop.md']).not.toMatch(/secret|inherited|hidden|private/)
})

test('a symbol is described on the first page that exports it, and other pages link there', () => {
  expect(pages['all-items.md'].match(/^## .*/gm)).toEqual(['## Item', '## size'])
  expect(pages['shop.md']).not.toContain('## Item')
  expect(pages['shop.md']).toContain('See [`Item`](all-items.md#item).')
})

test('names that differ only in case get different anchors', () => {
  expect(pages['shop.md'].match(/^## cart$/gim)).toEqual(['## cart', '## Cart'])
  expect(pages['shop.md']).toContain('[`cart`](#cart)')
  expect(pages['all-items.md']).toContain('[`Cart`](shop.md#cart-1)')
})

test('a type that is used but not exported is shown with its base, but without the types of its members', () => {
  expect(pages['shop.md']).toContain('## Options\n\n*Not exported.*')
  expect(pages['shop.md']).toContain('The deadline.')
  expect(pages['shop.md']).not.toContain('## Internals')
})

test('a class that is not exported shows its members only if an export inherits them', () => {
  expect(pages['shop.md']).toContain('### Basket.empty')
  expect(pages['shop.md']).toContain('Keeps the accounts.')
  expect(pages['shop.md']).not.toContain('Ledger.post')
})

test('a section repeats neither its heading, nor a link, nor what holds for every property', () => {
  expect(pages['shop.md']).toContain('## Timing\n\n*Not exported.*\n\n- `timeoutMs?: number`<br>')
  expect(pages['shop.md'].match(/#item\)/g)).toHaveLength(1)
})

test('a long constant that is not exported is left out', () => {
  expect(Object.values(pages).join()).not.toContain('code49')
})

test('an export that differs in browsers is shown in both forms', () => {
  expect(pages['shop.md']).toContain('[`open`](#open) (Node),\n[`open`](#open-in-browsers) (browsers)')
  expect(pages['shop.md']).toContain(`## open in browsers\n\n${block('function open(): void')}\n\nOpens it in a page.`)
})

test('a comment links to the members and pages that it names, and shows an unknown name as code', () => {
  expect(pages['all-items.md']).toContain(
    'Größe ≤ [`Cart.add`](shop.md#cartadd), unlike `Elsewhere`; see [docs/sizes.md](../../sizes.md).',
  )
})

test('backquotes in the type of a property do not end its code', () => {
  expect(pages['all-items.md']).toMatch(/^- `` id: `item-\$\{number\}` ``$/m)
})

test('the check names outdated, missing and surplus pages without changing them, and a run mends them', () => {
  writeFileSync(join(project, 'src/cart.ts'), sources.cart.replace('in cents', 'in euros'))
  rmSync(join(folder, 'README.md'))
  writeFileSync(join(folder, 'gone.md'), '# Gone\n')
  const before = readPages()

  const { status, stderr } = generate('--check')
  expect([status, stderr.match(/[\w-]+\.md/g)]).toEqual([1, ['README.md', 'shop.md', 'gone.md']])
  expect(readPages()).toEqual(before)

  generate()
  expect(readPages()).toEqual({ ...pages, 'shop.md': pages['shop.md'].replace('in cents', 'in euros') })
  expect(generate('--check').status).toBe(0)
})
