/** The programs of the node in `thread.ts`. */
import { defineProgram } from 'nitrostate'

const numbers = defineProgram({ name: 'numbers', version: 1, methods: { double: (_tx, value: number) => 2 * value } })

export default [numbers] as const
