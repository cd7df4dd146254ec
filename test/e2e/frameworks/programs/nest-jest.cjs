const { Test } = require('@nestjs/testing')
const { NITROSTATE, NitroStateModule } = require('nitrostate/nestjs')

test('a testing module leaves the signals alone, and closes its node', async () => {
  const listeners = process.listenerCount('SIGTERM')
  const compile = () => Test.createTestingModule({ imports: [NitroStateModule.forRoot()] }).compile()
  for (const module of [await compile(), await compile()]) {
    const app = await module.createNestApplication().init()
    const node = app.get(NITROSTATE)
    expect((await node.store.add('visits', 1)).value).toBe(1)
    expect(process.listenerCount('SIGTERM')).toBe(listeners)
    await app.close()
    await node.stopped
  }
}, 60_000)

test('an overridden provider opens nothing', async () => {
  const imports = [NitroStateModule.forRoot({ dataDir: '' })]
  const module = await Test.createTestingModule({ imports }).overrideProvider(NITROSTATE).useValue({}).compile()
  await module.close()
})
