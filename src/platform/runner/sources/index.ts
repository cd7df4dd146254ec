/** Exports the functions that read a service's source from a folder, git or npm. They need Node. */
export { isFolder, openCode, usesServices } from './code.ts'
export type { Code } from './code.ts'
export { listFolder } from './folder.ts'
