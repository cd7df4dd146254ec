/** Projects that the generators of Next.js and NestJS have written. No generated file is changed. */
import { expect } from '../harness/index.ts'
import { expectResponse } from '../run/gateways.ts'
import { hostedPart, startBrowser } from './hosting.ts'

/** An effect runs only in the browser, which knows the variable only if the build has written it into the bundle. */
const greetingPage = `'use client'
import { useEffect, useState } from 'react'

export default function Greeting() {
  const [text, setText] = useState('')
  useEffect(() => setText(String(process.env.NEXT_PUBLIC_GREETING)), [])
  return text && <h1>{text}</h1>
}`

export const next = hostedPart('next', async (report, hosting) => {
  const generator = await hosting.project('generator').install('create-next-app@16.4.3')
  // The other templates download fonts during the build.
  await generator.run(
    'npx create-next-app ../site --yes --empty --app --js --no-tailwind --no-linter --no-src-dir --use-npm --skip-install --disable-git',
  )
  hosting.fixture.folder('site', { 'app/greeting/page.js': greetingPage, '.env.local': 'NEXT_PUBLIC_GREETING=local' })
  await hosting.start()
  const output = await hosting.deploy(
    'site --domain site.localhost --env NEXT_PUBLIC_GREETING=Welcome --env NEXT_TELEMETRY_DISABLED=1',
  )
  await report.check('run names the .env file that it leaves out', () =>
    expect(output.includes('leaves out .env.local'), output),
  )
  await report.check('the generated page is served', async () => {
    await expectResponse(`-H 'Host: site.localhost' ${hosting.address}`, /^200 .*Hello world/is)
  })
  await report.check('the code in the browser has the public variable', async () => {
    await using browser = await startBrowser()
    const page = await browser.newPage()
    await page.goto(`${hosting.urlOf('site.localhost')}/greeting`)
    const text = await page.textContent('h1')
    expect(text === 'Welcome', `the page says ${text}`)
  })
})

export const nest = hostedPart('nest', async (report, hosting) => {
  await hosting.installTool('pnpm')
  const generator = await hosting.project('generator').install('@nestjs/cli@12.0.15')
  const workspace = hosting.project('workspace', {
    'package.json': { private: true, scripts: { build: 'pnpm -r build' } },
    'pnpm-workspace.yaml': 'packages:\n  - apps/*\nstrictDepBuilds: false\n',
  })
  await workspace.run(
    `mkdir apps && cd apps && '${generator.path}/node_modules/.bin/nest' new api --package-manager pnpm --skip-install --skip-git`,
  )
  await workspace.run('pnpm install --lockfile-only')
  await hosting.start()
  await hosting.deploy('workspace --name api -- pnpm --filter api start:prod')
  await report.check('the generated controller answers', () =>
    expectResponse(`${hosting.address}/api/`, '200 Hello World!'),
  )
  await report.check('stopping it leaves no process of pnpm or Nest', async () => {
    await hosting.fixture.ok('service stop api')
    const left = hosting.fixture.processes('api')
    expect(left.length === 0, JSON.stringify(left))
  })
})
