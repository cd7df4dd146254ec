/**
 * Node's module `http`. An `import` of it reads all its properties, and one of those loads the whole
 * implementation of `fetch`, which takes 7 MB and as long as the start of Node itself.
 */
export function nodeHttp(): typeof import('node:http') {
  return process.getBuiltinModule('node:http')
}
