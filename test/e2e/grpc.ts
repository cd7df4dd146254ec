/** Tests an app and the gateway with grpcurl, which knows services only by reflection, and with Connect's web client. */
import { clients } from './grpc/clients.ts'
import { runParts } from './harness/index.ts'
import { compileApps } from './service/app-process.ts'

await compileApps(new URL('grpc/apps', import.meta.url))
await runParts('grpc', { clients })
