/** Entry point for relay clients: the messages of document rooms, their limits and their encoding. */
export { meshLimits, toldBytesMax } from './limits.ts'
export { roomMessage } from './room-messages.ts'
export type { Line, LineEnd, LineListener, RoomMessage, Tell } from './room-messages.ts'
export { blob, decode, encode, list, oneOf, record, uint, unlessDamaged } from './shapes.ts'
export type { Shaped } from './shapes.ts'
