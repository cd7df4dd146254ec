/** The files of a small application of Next.js that uses each kind of cache. A file stands for its database. */

/** Every cached answer has the text `[EDITION TEXT RANDOM]`, where the random part tells renders apart. */
export const cacheApp: Record<string, string> = {
  // With a `deploymentId`, all builds have the same BUILD_ID.
  'next.config.mjs': `import { withNitroState } from 'nitrostate/next'
    export default withNitroState({ output: 'standalone', cacheComponents: true, deploymentId: 'same', experimental: { cpus: 1 } })`,
  'database.js': `import { edition } from './edition.js'
    export async function query() {
      const { existsSync, readFileSync, writeFileSync } = process.getBuiltinModule('node:fs')
      const { DATABASE } = process.env
      const text = readFileSync(DATABASE, 'utf8')
      while (existsSync(DATABASE + '.hold')) {
        writeFileSync(DATABASE + '.held', '')
        await new Promise((resolve) => setTimeout(resolve, 20))
      }
      return \`[\${edition} \${text} \${Math.random()}]\`
    }`,
  'app/cached.js': `import { query } from '../database.js'
    import { cacheLife, cacheTag } from 'next/cache'
    export async function news() {
      'use cache'
      cacheTag('news')
      cacheLife('max')
      return query()
    }`,
  'app/layout.js': 'export default ({ children }) => <html><body>{children}</body></html>',
  'app/page/page.js': `import { news } from '../cached.js'
    export default async function Page() { return <p>{await news()}</p> }`,
  'app/item/[id]/page.js': `import { news } from '../../cached.js'
    export const generateStaticParams = () => [{ id: 'listed' }]
    export default async function Page() { return <p>{await news()}</p> }`,
  'app/function/route.js': `import { news } from '../cached.js'
    import { connection } from 'next/server'
    export async function GET() { await connection(); return new Response(await news()) }`,
  'app/data/route.js': `import { query } from '../../database.js'
    import { unstable_cache } from 'next/cache'
    import { connection } from 'next/server'
    const data = unstable_cache(query, ['data'], { tags: ['news'] })
    export async function GET() { await connection(); return new Response(await data()) }`,
  'app/large/route.js': `import { randomBytes } from 'node:crypto'
    import { connection } from 'next/server'
    async function large() { 'use cache'; return randomBytes(1_500_000).toString('hex') }
    export async function GET() { await connection(); return new Response(await large()) }`,
  'app/component/page.js': `import { connection } from 'next/server'
    import { getNode } from 'nitrostate/next'
    import { Suspense } from 'react'
    async function Later() { await connection(); return <p>{(await getNode().store.get('later'))?.text()}</p> }
    export default function Page() { return <Suspense><Later /></Suspense> }`,
  'app/act/route.js': `import { revalidatePath, revalidateTag } from 'next/cache'
    import { after } from 'next/server'
    import { getNode } from 'nitrostate/next'
    const acts = {
      expire: () => revalidateTag('news', { expire: 0 }),
      stale: () => revalidateTag('news', 'max'),
      path: () => revalidatePath('/page'),
      evict: () => getNode().store.deleteRange({ prefix: 'next/entries/' }),
      later: () => after(async () => {
        await new Promise((resolve) => setTimeout(resolve, 1500))
        await getNode().store.put('later', '[after has finished]')
      }),
    }
    export async function POST(request) { await acts[await request.text()](); return new Response() }`,
  'pages/pages-router.js': `import { query } from '../database.js'
    export const getStaticProps = async () => ({ props: { text: await query() } })
    export default function Page({ text }) { return <p>{text}</p> }`,
  'pages/unpublished.js': `import { query } from '../database.js'
    export const getStaticProps = async () =>
      process.env.NEXT_PHASE === 'phase-production-build' ? { notFound: true } : { props: { text: await query() } }
    export default function Page({ text }) { return <p>{text}</p> }`,
  'pages/api/refresh.js': `export default async function refresh(request, response) {
      await response.revalidate('/pages-router')
      await response.revalidate('/unpublished')
      response.end()
    }`,
}
