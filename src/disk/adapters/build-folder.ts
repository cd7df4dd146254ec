/** Recognizes the folders that the builds of web frameworks empty. */
import { sep } from 'node:path'
import { realPathOf } from './directory-copy.ts'

/** Names such as `build` and `dist` are missing, because lasting folders have them too. */
const buildFolders = new Set(['.next', '.open-next', '.output', '.nuxt', '.svelte-kit'])

/** The name of such a folder around a path, which need not exist. A link that leads out of the folder does not lie in it. */
export async function buildFolderOf(path: string): Promise<string | undefined> {
  return (await realPathOf(path)).split(sep).find((name) => buildFolders.has(name))
}
