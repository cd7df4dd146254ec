/** The checks with grpcurl, which gets no `.proto` file. */
import { deepStrictEqual, match, rejects } from 'node:assert'
import { execFile, spawnSync } from 'node:child_process'
import { promisify } from 'node:util'
import { fullItem } from '../../service/grpc/clients.ts'
import { atExit, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

export const hasGrpcurl = spawnSync('grpcurl', ['-version']).status === 0

/** `server` is grpcurl's flags for the connection, and then the address. */
function run(server: readonly string[], words: readonly string[], inputs: readonly object[] = []) {
  const data = inputs.length === 0 ? [] : ['-d', inputs.map((one) => JSON.stringify(one)).join('')]
  return promisify(execFile)('grpcurl', [...data, ...server, ...words], { timeout: 120_000 })
}

export async function checkGrpcurl(report: Report, server: readonly string[]): Promise<void> {
  const text = async (...words) => (await run(server, words)).stdout
  const call = async (method, ...inputs) =>
    JSON.parse(`[${(await run(server, [method], inputs)).stdout.replaceAll('}\n{', '},{')}]`)
  await report.check('grpcurl lists and describes', async () => {
    match(await text('list'), /^shop\.v1\.Stock$/m)
    match(await text('describe'), /rpc Repeat \( \.shop\.v1\.Item \) returns \( stream \.shop\.v1\.Item \)/)
    match(
      await text('describe', 'shop.v1.Item'),
      /optional string note = 3;.*oneof kept_in.*map<string, \.common\.Money> unit_prices/s,
    )
  })
  await report.check('grpcurl calls with every kind of field, streams, and gets errors', async () => {
    const [echoed] = await call('shop.v1.Stock/Echo', fullItem)
    deepStrictEqual(echoed, { ...fullItem, seen: echoed.seen })
    deepStrictEqual(await call('shop.v1.Stock/Repeat', { count: 2 }), [{}, { count: 1 }])
    deepStrictEqual(await call('shop.v1.Stock/Sum', { count: 2 }, { count: 3 }), [{ count: 5 }])
    await rejects(call('shop.v1.Stock/Refuse', {}), /NotFound\s+Message: none is left.*"reason": +"OutOfStock"/s)
  })
  await report.check('reflection v1 and v1alpha give the same answers', async () => {
    const ask = (version) =>
      call(
        `grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
        { listServices: '' },
        { fileContainingSymbol: 'shop.v1.Stock' },
      )
    const answers = await ask('v1alpha')
    deepStrictEqual(answers[1].fileDescriptorResponse.fileDescriptorProto.length, 5)
    deepStrictEqual(answers, await ask('v1'))
  })
  await report.check('the health check answers', async () => {
    const check = (service) => call('grpc.health.v1.Health/Check', { service })
    for (const service of ['', 'shop.v1.Stock']) deepStrictEqual(await check(service), [{ status: 'SERVING' }])
    await rejects(check('nothing'), /NotFound/)
  })
}

/** Starts a watch of the health check. Returns a function that waits until it has told exactly these statuses. */
export function watchHealth(server: readonly string[], service: string): (...statuses: string[]) => Promise<unknown> {
  const running = run(server, ['grpc.health.v1.Health/Watch'], [{ service }])
  let out = ''
  running.child.stdout?.on('data', (text) => (out += text))
  running.catch(atExit(() => void running.child.kill()))
  const told = () => out.match(/\w*SERVI\w+/g)?.join()
  return (...statuses) =>
    until(`the watch tells ${statuses.join()}`, () => told() === statuses.join(), { timeoutMs: 60_000, why: () => out })
}
