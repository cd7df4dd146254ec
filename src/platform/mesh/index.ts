/// <reference types="node" preserve="true" />
/** The mesh in Node, as other folders import it. Users get only what `public.ts` lists. */
export * from './common-exports.ts'
export { openMesh } from './node-mesh.ts'
