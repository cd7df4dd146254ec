/** Stands in for `replica.ts` where no node can run. It imports nothing, because Next.js warns of each use of Node in an edge bundle. */

/** Opens nothing outside Node. */
export async function startNode(): Promise<undefined> {}

/** Throws, because no node runs outside Node. */
export function getNode(): never {
  throw new Error('getNode works only on the server, in the runtime nodejs')
}
