/** Whether this is Node itself. Deno and Bun imitate its modules, but not its inspector and its hooks for promises. */
export const isRealNode: boolean = !('bun' in process.versions || 'deno' in process.versions)
