import { expect, test } from 'vitest'
import { gatewayCommand } from '../../src/cli/commands/gateway.ts'
import { checkGatewaySettings, gatewayFlagsOf } from '../../src/cli/sidecars/gateway-flags.ts'
import { resolveServerOptions } from '../../src/server/index.ts'
import { runInHarness } from './harness.ts'

const optionsOf = (flags) => resolveServerOptions({ flags: { dataDir: 'data', services: true, ...flags } })

test("a server's gateway reads the settings that the server was given for it", () => {
  const values = {
    certDir: 'live',
    metricsListen: '127.0.0.1:0',
    callerRate: '5/s',
    callerBurst: 9,
    callerConnections: 7,
    callerProxies: ['10.0.0.0/8', '::1'],
    callerExempt: ['::1'],
    callerIpv6Prefix: 56,
  }
  const settings = Object.entries(values).map(([name, value]) => [
    `services${name[0].toUpperCase()}${name.slice(1)}`,
    value,
  ])
  const options = optionsOf({
    ...Object.fromEntries(settings),
    servicesSiteTimeout: '5m',
    servicesListen: '0.0.0.0:443',
  })
  const [http] = gatewayCommand({}).commands
  expect(http.parseOptions([...gatewayFlagsOf(options, 'n1.example')])).toEqual({ operands: [], unknown: [] })
  expect(http.opts()).toMatchObject({ ...values, siteTimeout: 300_000, serverName: ['n1.example'] })
  expect(gatewayFlagsOf(optionsOf({}), '127.0.0.1')).toEqual([])
})

test.each([
  [{ servicesCallerRate: 'fast' }, '--services-caller-rate: expected a rate'],
  [{ servicesCertDir: 'no such directory' }, '--services-cert-dir: ENOENT'],
])('%j is refused before the server starts', async (flags, message) => {
  await expect(checkGatewaySettings(optionsOf(flags))).rejects.toThrow(message)
})

test.each([
  [['--site-timeout', '300ms'], {}, '--site-timeout'],
  [[], { NITROSTATE_SITE_TIMEOUT: '25d' }, 'NITROSTATE_SITE_TIMEOUT'],
])('the time for a website in %j %j is refused', async (flags, environment, origin) => {
  expect(await runInHarness(['gateway', 'http', ...flags], { environment })).toMatchObject({
    code: 2,
    err: expect.stringContaining(`${origin}: expected a time`),
  })
})
