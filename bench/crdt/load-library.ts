/**
 * Imports the adapter of one CRDT library on demand, so that a benchmark process loads only the library that it
 * measures.
 */
import type { Library, LibraryName } from './library.ts'

export async function loadLibrary(name: LibraryName): Promise<Library> {
  switch (name) {
    case 'nitrostate':
      return (await import('./libraries/nitrostate.ts')).nitrostate
    case 'yjs':
      return (await import('./libraries/yjs.ts')).yjs
    case 'automerge':
      return (await import('./libraries/automerge.ts')).automergeLibrary
    case 'loro':
      return (await import('./libraries/loro.ts')).loro
  }
}
