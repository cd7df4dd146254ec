/** Tests the verification functions of `nitrostate/draws` with the same inputs in Node and in headless Chromium. */
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { verifyBeacon, verifyDraw } from '../../../src/draws/index.ts'
import type { Beacon, BeaconChain } from '../../../src/draws/index.ts'
import { bundlePage } from '../browser/site.ts'
import { expect, until } from '../harness/index.ts'
import type { ScenarioContext } from '../harness/index.ts'
import { Browser } from '../notes/tab.ts'
import type { Tab } from '../notes/tab.ts'
import type { PrintedDraw } from './assertions.ts'

const checks = { verifyDraw, verifyBeacon }

let opening: Promise<Tab> | undefined

/** The page stays until the script ends. */
async function openPage(directory: string): Promise<Tab> {
  const script = (await bundlePage('test/e2e/draws/page.ts')).get('page.js')
  const server = createServer(({ url }, response) => {
    response.setHeader('content-security-policy', "script-src 'self'")
    if (url === '/page.js') response.writeHead(200, { 'content-type': 'text/javascript' }).end(script)
    else response.writeHead(200, { 'content-type': 'text/html' }).end('<script type="module" src="/page.js"></script>')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const browser = await Browser.start(directory, 'browser')
  const tab = await browser.open(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`)
  await until('the page is loaded', async () => (await tab.see('typeof verifyDraw')) === 'function')
  return tab
}

/** Runs one check in Node and one in the browser. Every list of arguments must give the expected result. */
async function checkInNodeAndBrowser<C extends keyof typeof checks>(
  { report, directory }: ScenarioContext,
  sentence: string,
  check: C,
  calls: readonly Parameters<(typeof checks)[C]>[],
  wanted: boolean,
): Promise<void> {
  const places = {
    Node: async (args: readonly unknown[]): Promise<unknown> => Reflect.apply(checks[check], undefined, args),
    Chromium: async (args: readonly unknown[]): Promise<unknown> =>
      (await (opening ??= openPage(directory))).see(`${check}(...${JSON.stringify(args)})`),
  }
  for (const [place, ask] of Object.entries(places)) {
    await report.check(`in ${place}, ${check} ${sentence}`, async () => {
      for (const args of calls) {
        const answer = await ask(args)
        expect(answer === wanted, `it says ${String(answer)} for ${JSON.stringify(args)}`)
      }
    })
  }
}

function withBitChanged(digits: string, byte: number): string {
  const bytes = Buffer.from(digits, 'hex')
  bytes.writeUInt8(bytes.readUInt8(byte) ^ 1, byte)
  return bytes.toString('hex')
}

/** Checks that a draw from real servers verifies, and that slightly altered copies do not. */
export async function checkVerification(context: ScenarioContext, key: string, draw: PrintedDraw): Promise<void> {
  const { name, value, proof } = draw
  await checkInNodeAndBrowser(context, 'accepts it', 'verifyDraw', [[key, name, draw]], true)
  const changed: Parameters<typeof verifyDraw>[] = [
    [key, name, { value: withBitChanged(value, 31), proof }],
    [key, name, { value, proof: withBitChanged(proof, 47) }],
    [key, name, { value, proof: withBitChanged(proof, 143) }],
    [withBitChanged(key, 95), name, draw],
  ]
  await checkInNodeAndBrowser(
    context,
    'refuses one changed bit in value, signature or key',
    'verifyDraw',
    changed,
    false,
  )
  await checkInNodeAndBrowser(context, 'refuses another name', 'verifyDraw', [[key, `${name}0`, draw]], false)
}

export async function beacons(context: ScenarioContext): Promise<void> {
  context.report.section('the beacons of drand')
  const data = process.env['NITROSTATE_TEST_DATA']
  const file = join(data ?? '', '..', 'design', 'drand-vectors.json')
  if (data === undefined || !existsSync(file))
    return context.report.note('skipped: there is no drand-vectors.json beside NITROSTATE_TEST_DATA')
  const vectors = JSON.parse(readFileSync(file, 'utf8')) as {
    readonly chains: Readonly<Record<string, BeaconChain>>
    readonly beacons: readonly (Beacon & { readonly chain: string })[]
  }
  expect(vectors.beacons.length === 8, `there are ${vectors.beacons.length} beacons`)
  const off = (rounds: number): [BeaconChain, Beacon][] =>
    vectors.beacons.map((one) => [vectors.chains[one.chain] ?? {}, { ...one, round: one.round + rounds }])
  await checkInNodeAndBrowser(context, 'accepts the eight real ones', 'verifyBeacon', off(0), true)
  await checkInNodeAndBrowser(
    context,
    'refuses each one round off, either way',
    'verifyBeacon',
    [...off(1), ...off(-1)],
    false,
  )
}
