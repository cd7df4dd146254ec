/** Lets a `Machine` validate, instrument and run deployed WebAssembly programs. */
export { moduleMaker } from './index.ts'
