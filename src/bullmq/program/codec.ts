/** The keys, records and messages that the program shares with the backend. Nothing here loads the machine. */
export * from './keys.ts'
export * from './limits.ts'
export * from './messages.ts'
export * from './records.ts'
