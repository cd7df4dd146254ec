/** The page script that makes a browser tab a device of the `mesh` scenario. */
import { obey } from './orders.ts'

Object.assign(globalThis, { obey })
