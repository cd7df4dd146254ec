/** Writes the project of `nitrostate new` into a folder, and links the nitrostate package into it. */
import { lstat, mkdir, readdir, realpath, rm, symlink, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import { NitroError, messageOf } from '../../../base/index.ts'
import { appTemplate } from './app.ts'
import { httpTemplate } from './http.ts'
import { filesOf, type Project } from './template.ts'
import { workerTemplate } from './worker.ts'

export const templates = { app: appTemplate, http: httpTemplate, worker: workerTemplate } as const

/**
 * Returns the relative paths of the written files. Throws `InvalidArgument` if the folder contains anything but `.git`,
 * and `DirectoryUnusable` if it cannot be written.
 */
export async function writeProject(
  folder: string,
  template: keyof typeof templates,
  project: Project,
): Promise<readonly string[]> {
  const files = filesOf(templates[template], project)
  await inFolder(folder, async () => {
    await mkdir(folder, { recursive: true })
    if ((await readdir(folder)).some((name) => name !== '.git')) {
      throw new NitroError('InvalidArgument', `the folder ${folder} is not empty: choose another name`)
    }
    await mkdir(join(folder, 'src'))
    for (const [path, text] of Object.entries(files)) await writeFile(join(folder, path), text, { flag: 'wx' })
  })
  return Object.keys(files)
}

/**
 * Links this package into `src/node_modules`, unless Node already resolves it from there. The project does not list it
 * as a dependency, since runners provide their own copy. npm would therefore remove a link in the top-level
 * `node_modules`.
 */
export async function linkPackage(folder: string): Promise<void> {
  const link = resolve(folder, 'src/node_modules/nitrostate')
  if ((await lstat(join(folder, 'src')).catch(() => undefined)) === undefined) {
    throw new NitroError('InvalidArgument', `${folder} has no folder src: is it a project that "nitrostate new" made?`)
  }
  await inFolder(folder, async () => {
    const own = await realpath(dirname(createRequire(import.meta.url).resolve('nitrostate/package.json')))
    if ((await lstat(link).catch(() => undefined))?.isSymbolicLink() === true) await rm(link)
    if ((await installedFor(resolve(folder, 'src'))) === own) return
    await mkdir(dirname(link), { recursive: true })
    await symlink(own, link, 'junction')
  })
}

/** Returns the real path of the nitrostate package that code in this directory resolves. */
async function installedFor(directory: string): Promise<string | undefined> {
  const found = await realpath(join(directory, 'node_modules/nitrostate')).catch(() => undefined)
  return found ?? (dirname(directory) === directory ? undefined : installedFor(dirname(directory)))
}

async function inFolder(folder: string, write: () => Promise<void>): Promise<void> {
  try {
    await write()
  } catch (error) {
    if (error instanceof NitroError) throw error
    throw new NitroError('DirectoryUnusable', `cannot write into ${folder}: ${messageOf(error)}`, { cause: error })
  }
}
