/**
 * Internal exports for the implementations of the public API. They are separate from `index.ts`, whose exports are all
 * public.
 */
export * from './options.ts'
