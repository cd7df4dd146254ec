/// <reference types="node" preserve="true" />
/** The entry point `nitrostate/nestjs`. Its module gives an application of NestJS a node or a client, and shuts both down in order. */
export { bullmqOptions } from './bullmq.ts'
export { NITROSTATE, NitroStateModule } from './module.ts'
export type { NitroStateAsyncOptions, NitroStateOptions } from './options.ts'
