/** Where code comes from: folders, git and npm. This needs Node. */
export { isFolder, openCode, usesServices } from './code.ts'
export type { Code } from './code.ts'
export { listFolder } from './folder.ts'
