/**
 * Internal exports for the implementations of the public API. They are separate from `index.ts`, whose exports are all
 * public.
 */
export * from './options.ts'
export { check, formatIssues, invalidInput, isPromise } from './schema-check.ts'
