/** Exports the functions that read a service's source from a folder, git or npm. They need Node. */
export { isFolder, openCode, readFolder, usesServices } from './code.ts'
export type { Code, Folder } from './code.ts'
export { listFolder } from './folder.ts'
export { folderWarnings, workspaceWarnings } from './warnings.ts'
