import { expect, test } from 'vitest'
import { runServer } from '../../src/server/daemon.ts'
import { ReadinessNotifier, resolveServerOptions } from '../../src/server/index.ts'
import { FakeHost, FakeNode, ManualScheduler, settled } from './fixtures.ts'

function supervised() {
  const scheduler = new ManualScheduler()
  const told: string[] = []
  const notify = async (lines: readonly string[]): Promise<void> => void told.push(lines.join('\n'))
  return { scheduler, told, notify, supervisor: new ReadinessNotifier(notify, scheduler) }
}

test('a process that works in time is ready once, and nothing is left to run', () => {
  const { scheduler, told, supervisor } = supervised()
  supervisor.reportWaiting(() => 'waiting')
  expect(told).toEqual([])
  supervisor.reportReady('listening')
  expect(told).toEqual(['READY=1\nSTATUS=listening'])
  expect(scheduler.timers.size).toBe(0)
})

test('one that waits for others counts as started, and tells only what has changed', () => {
  const { scheduler, told, supervisor } = supervised()
  const statuses = ['n2, n3', 'n2, n3', 'n3']
  supervisor.reportWaiting(() => statuses.shift() ?? '')
  for (let round = 0; round < 3; round++) scheduler.fire()
  expect(told).toEqual(['READY=1\nSTATUS=n2, n3', 'READY=1\nSTATUS=n3'])
})

test('what stops does not become ready', () => {
  const { scheduler, told, supervisor } = supervised()
  supervisor.reportWaiting(() => 'waiting')
  supervisor.reportStopping()
  scheduler.fire()
  supervisor.reportReady('listening')
  expect(told).toEqual(['STOPPING=1\nSTATUS=stopping'])
})

test('a status stays one line', () => {
  const { told, supervisor } = supervised()
  supervisor.reportReady('refused\r\nMAINPID=1')
  expect(told).toEqual(['READY=1\nSTATUS=refused MAINPID=1'])
})

test('a server tells of its start and its stop', async () => {
  const { scheduler, told, notify } = supervised()
  const host = new FakeHost()
  const open = async (): Promise<FakeNode> => new FakeNode()
  const code = runServer(resolveServerOptions({ flags: { dataDir: 'data' } }), host, { open, scheduler, notify })
  await settled()
  host.signal('SIGTERM')
  await code
  expect(told).toEqual(['READY=1\nSTATUS=listening on 127.0.0.1:7401', 'STOPPING=1\nSTATUS=stopping'])
})
