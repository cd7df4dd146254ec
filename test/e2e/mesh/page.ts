/** A device as a web page. */
import { obey } from './orders.ts'

Object.assign(globalThis, { obey })
