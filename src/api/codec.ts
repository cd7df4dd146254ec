/** What implementations of the interfaces share. It is not in `index.ts`, all of whose names are public. */
export * from './options.ts'
