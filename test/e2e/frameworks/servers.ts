/** The recipes for Express and Fastify. */
import type { Report } from '../harness/index.ts'
import type { Workspace } from '../toolchains/workspace.ts'
import { checkRecipe } from './fleet.ts'

export async function express(report: Report, workspace: Workspace): Promise<void> {
  const project = await workspace.project('express', 'express@5.3.0')
  project.saveRecipe('Express', 'express.mjs')
  await checkRecipe(report, { project, start: 'node express.mjs' })
}

export async function fastify(report: Report, workspace: Workspace): Promise<void> {
  const project = await workspace.project('fastify', 'fastify@5.12.8')
  project.saveRecipe('Fastify', 'fastify.mjs')
  await checkRecipe(report, { project, start: 'node fastify.mjs' })
}
