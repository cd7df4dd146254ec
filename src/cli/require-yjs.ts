/** Checks for the optional package `yjs` before a command loads code that needs it. */
import { NitroError } from '../../base/index.ts'

/**
 * Throws unless a suitable yjs is installed. Not every package manager enforces the range of a peer dependency, and yjs does
 * not export its version. So this looks for `ContentDoc`, the newest export that we use, and for one that yjs 14 lacks.
 */
export async function requireYjs(who: string, load: () => Promise<object> = () => import('yjs')): Promise<void> {
  const yjs = await load().catch(() => undefined)
  if (yjs !== undefined && 'ContentDoc' in yjs && 'createDeleteSet' in yjs) return
  const message =
    `${who} needs ${yjs === undefined ? 'the package' : '13.6.9 or a later 13 of'} yjs: run "npm install yjs@13" in the project ` +
    'where you type npx, or "npm install -g yjs@13" after a global install'
  throw new NitroError('InvalidArgument', message)
}
