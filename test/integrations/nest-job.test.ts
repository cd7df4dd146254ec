/** The scheduled job of the guide for NestJS, on three replicas. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { compileFunction } from 'node:vm'
import { NestFactory } from '@nestjs/core'
import { ScheduleModule } from '@nestjs/schedule'
import { transform } from 'esbuild'
import { expect, test } from 'vitest'
import { NITROSTATE } from '../../src/nestjs/index.ts'
import { root } from '../sources.ts'
import { captureWarnings } from '../support/warnings.ts'
import { begin } from './world.ts'

const quiet = { logger: false, abortOnError: false }

function AppModule() {}

async function startApp(node) {
  const page = readFileSync(`${root}/docs/coding/jobs.md`, 'utf8')
  const [recipe] = /\/\/ reports\.ts.*?(?=```)/s.exec(page)
  const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } }
  const { code } = await transform(recipe, { loader: 'ts', format: 'cjs', tsconfigRaw })
  const compiled = { exports: {} }
  const load = (name) => (name === 'nitrostate/nestjs' ? { NITROSTATE } : createRequire(import.meta.url)(name))
  compileFunction(code, ['module', 'require'])(compiled, load)
  const providers = [compiled.exports.Reports, { provide: NITROSTATE, useValue: node }]
  return NestFactory.createApplicationContext(
    { module: AppModule, imports: [ScheduleModule.forRoot()], providers },
    quiet,
  )
}

test('the scheduled job of the guide is recorded as failed if its method throws', async () => {
  captureWarnings()
  const { world, store, pass, answer } = await begin()
  await store.put('reports', 'no number')
  const app = await startApp(world.node('n1'))
  await pass(65_000)
  expect(await answer(world.node('n1').sync.jobs())).toMatchObject([{ lastRun: { outcome: 'failed' } }])
  await answer(app.close())
})

test('the scheduled job of the guide runs once a minute, while one replica after another stops', async () => {
  const { world, store, pass, answer } = await begin(3)
  await pass(5_000)
  const apps = []
  for (const name of world.names) apps.push(await startApp(world.node(name)))
  for (const [at, app] of apps.entries()) {
    await pass(60_000)
    expect((await store.get('reports')).json()).toBe(at + 1)
    await answer(app.close())
  }
})
