/** Turns the settings of `nitrostate server --services` into the flags of its gateway. */
import { readdir } from 'node:fs/promises'
import { NitroError, messageOf } from '../../../base/index.ts'
import { readCallerLimits } from '../../platform/gateway/http/codec.ts'
import type { CallerFlags } from '../../platform/gateway/http/codec.ts'
import { homePath } from '../../server/index.ts'
import type { ServerOptions } from '../../server/index.ts'

/** Throws `InvalidArgument` for settings with which the gateway would fail at each start, while the server runs on. */
export async function checkGatewaySettings(options: ServerOptions): Promise<void> {
  readCallerLimits(callerFlagsOf(options), 'services-')
  if (options.servicesCertDir === undefined) return
  await readdir(homePath(options.servicesCertDir)).catch((error: unknown) => {
    throw new NitroError('InvalidArgument', `--services-cert-dir: ${messageOf(error)}`, { cause: error })
  })
}

/** `host` is the host at which the server is reached. */
export function gatewayFlagsOf(options: ServerOptions, host: string): readonly string[] {
  const { certFile, keyFile, allowOrigin, insecure } = options
  const values: Record<string, string | number | readonly string[] | undefined> = {
    certFile,
    keyFile: certFile && keyFile,
    certDir: options.servicesCertDir,
    allowOrigin,
    serverName: /^[\w.-]*[a-z][\w.-]*$/i.test(host) ? host : undefined,
    siteTimeout: options.servicesSiteTimeout && `${options.servicesSiteTimeout}ms`,
    metricsListen: options.servicesMetricsListen,
    ...callerFlagsOf(options),
  }
  const flags = Object.entries(values).flatMap(([name, value = '']) =>
    String(value) === '' ? [] : [`--${name.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}`, String(value)],
  )
  return insecure ? [...flags, '--insecure'] : flags
}

function callerFlagsOf(options: ServerOptions): CallerFlags {
  return {
    callerRate: options.servicesCallerRate,
    callerBurst: options.servicesCallerBurst,
    callerConnections: options.servicesCallerConnections,
    callerProxies: options.servicesCallerProxies,
    callerExempt: options.servicesCallerExempt,
    callerIpv6Prefix: options.servicesCallerIpv6Prefix,
  }
}
