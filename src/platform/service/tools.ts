/** Internal exports for command-line tools that build and display service messages without knowing their types. */
export { newDate } from './codecs/dates.ts'
export { json } from './codecs/json.ts'
export { decodeMsgpack } from './codecs/msgpack-decoder.ts'
export { endpointName, serviceName } from './definition/names.ts'
export { servicePrefix } from './discovery/entry.ts'
export { valueOfFields } from './http/form-fields.ts'
export { withoutSecrets } from './settings/redact.ts'
export { groupName, streamName } from './streams/input.ts'
