/** Makes a project on which tests run the scripts of `scripts/`. */
import { cpSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from './sources.ts'

/** A project with our build scripts and settings, and with empty sources. The caller removes it. */
export function emptyProject(): string {
  const project = mkdtempSync(join(tmpdir(), 'nitrostate-build-'))
  for (const name of ['scripts', 'package.json', 'tsconfig.base.json', 'tsconfig.package.json']) {
    cpSync(join(root, name), join(project, name), { recursive: true })
  }
  symlinkSync(join(root, 'node_modules'), join(project, 'node_modules'))
  for (const folder of ['base', 'consensus', 'crdt', 'execution', 'net', 'src/cli', 'src/platform/dashboard/style']) {
    mkdirSync(join(project, folder), { recursive: true })
  }
  for (const name of ['main.tsx', 'yjs.ts', 'style/app.css', 'index.html', 'icon.svg']) {
    writeFileSync(join(project, 'src/platform/dashboard', name), '')
  }
  return project
}
