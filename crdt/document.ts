/** What an open document needs: web pages load it with the first one. Whoever imports `index.ts` gets more, whatever he takes from it. */
export { updateOfLast } from './doc/encode.ts'
export { PlainDoc as Doc } from './doc/plain-doc.ts'
export type { DocOptions, Version } from './doc/plain-doc.ts'
