/** What is loaded when a document is open, see `again.ts`. */
import { Exclusive } from './exclusive.ts'
import { forget } from './forget.ts'
import { readAnew, refused } from './renewal.ts'
import { Rooms } from './rooms/rooms.ts'

// Documents are loaded before this. Listed here, bundlers keep them in one piece, which compresses better.
export * from './index.ts'

export const again = { Exclusive, Rooms, forget, readAnew, refused }

export type Again = typeof again
