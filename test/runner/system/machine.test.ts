/** The runner's interface to the operating system, with real processes, ports and directories. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { silentLogger, systemClock, systemScheduler } from '../../../base/index.ts'
import { endServices, openMachine } from '../../../src/platform/runner/index.ts'
import type { InstanceRecord, SpawnOptions } from '../../../src/platform/runner/index.ts'
import { processTable, psTable } from '../../../src/platform/runner/system/process-table.ts'
import { folderWith } from '../folders.ts'

const place = { namespace: 'default', name: 'shop', instance: 1, host: 'm1' }

function machineIn(directory = folderWith()) {
  const machine = openMachine({
    directory,
    nitrostate: [],
    clock: systemClock,
    scheduler: systemScheduler,
    logger: silentLogger,
  })
  onTestFinished(() => machine.close())
  const start = async (command: SpawnOptions['command'], tag = '') => {
    const environment = { PATH: '/bin:/usr/bin', NITROSTATE_APP_INSTANCE: tag }
    return machine.processes.start({ place, command, directory, environment, lock: undefined })
  }
  return { machine, directory, start }
}

test('a process writes into files, and its end is told', async () => {
  const { directory, start } = machineIn()
  const { ended } = await start(['sh', '-c', 'echo "$0"; echo bad >&2; exit 3', '$HOME; as it is'])
  expect(await ended).toEqual({ code: 3, signal: null })
  const raw = (stream: string): string => readFileSync(join(directory, `instances/default.shop.1.${stream}`), 'utf8')
  expect([raw('out'), raw('err')]).toEqual(['$HOME; as it is\n', 'bad\n'])
  await expect(start(['no-such-command'])).rejects.toThrow('no-such-command: there is no such command')
})

test('a record that cannot be read is named', () => {
  const { machine } = machineIn(folderWith({ 'instances/default.shop.1.json/other': '' }))
  expect(() => machine.records.all()).toThrow(/cannot read .*default.shop.1.json: EISDIR/)
})

test('a process leads a group, and /proc and ps both find it by its pid and its tag', async () => {
  const { machine, start } = machineIn()
  const { processes, id } = machine
  const tag = `${id}/default/shop/1/0123`
  const { mark, ended } = await start(['sleep', '600'], tag)
  const { pid } = mark
  onTestFinished(() => void (processes.markOf(pid)?.start === mark.start && processes.kill(pid)))
  expect(processes.markOf(pid)).toEqual(mark)
  expect(processes.usage([{ group: pid, isUnderLock: false }]).get(pid)?.memoryMb).toBeLessThan(10)
  for (const table of [processTable(), psTable()]) {
    expect(table.row(pid)).toMatchObject({ pid, parent: process.pid, group: pid, isZombie: false, start: /\d/ })
    expect(table.row(process.pid)?.memoryMb()).toBeGreaterThan(10)
    // The environment of a process cannot be read during an exec.
    await expect.poll(() => table.tagged().filter((one) => one.tag === tag)).toEqual([{ pid, tag }])
    expect(table.hasChild(pid)).toBe(false)
  }
  processes.askToEnd(pid, false)
  expect(await ended).toEqual({ code: null, signal: 'SIGTERM' })
  expect([processes.markOf(pid), psTable().row(pid)]).toEqual([undefined, undefined])
})

test('a directory has one runner, and the same id for the next, whatever a dead one has left', () => {
  const { machine, directory } = machineIn()
  expect(() => machineIn(directory)).toThrow(expect.objectContaining({ code: 'DirectoryLocked' }))
  machine.close()
  writeFileSync(join(directory, `runners/${process.ppid}.of-another-start`), '')
  expect(machineIn(directory).machine).toMatchObject({ id: machine.id, formerId: machine.id })
  expect(machineIn().machine.id).not.toBe(machine.id)
  expect(() => machineIn(join(directory, 'id'))).toThrow(expect.objectContaining({ code: 'DirectoryUnusable' }))
})

test('records come back as they were written, without those that are damaged', () => {
  const { machine, directory } = machineIn()
  const record: InstanceRecord = {
    place,
    placed: { release: 1, single: false, memoryMb: 0, at: 1 },
    startId: 'ab',
    port: 0,
    restarts: 2,
    release: { kind: 'app', source: { npm: 'a', integrity: '' }, env: {}, by: 'ada', at: 0 },
    mark: { pid: 7, start: '1', boot: 'b' },
  }
  machine.records.write(record)
  writeFileSync(join(directory, 'instances/default.shop.2.json'), '')
  writeFileSync(join(directory, 'instances/default.shop.3.json'), JSON.stringify({ ...record, mark: { pid: -1 } }))
  expect(machine.records.all()).toEqual([record])
  machine.records.remove(place)
  expect(machine.records.all()).toEqual([])
})

test('what a runner has left is ended, by force if need be, and nothing of another runner', async () => {
  const { machine, directory, start } = machineIn()
  const polite = await start(['sleep', '600'], `${machine.id}/default/shop/1/ab`)
  const deaf = await start(['sh', '-c', 'trap "" TERM; echo deaf; exec sleep 600'], `${machine.id}/default/shop/2/ab`)
  const foreign = await start(['sleep', '600'], 'another/default/shop/3/ab')
  onTestFinished(() => machine.processes.kill(foreign.mark.pid))
  await expect.poll(() => readFileSync(join(directory, 'instances/default.shop.1.out'), 'utf8')).toBe('deaf\n')
  // The third record is of a process whose pid has been reused.
  for (const [at, mark] of [polite.mark, deaf.mark, { ...foreign.mark, start: '1' }].entries()) {
    machine.records.write({
      place: { ...place, instance: at + 1 },
      mark,
      startId: 'ab',
      port: 0,
      restarts: 0,
      placed: { release: 1, single: false, memoryMb: 0, at: 1 },
      release: { kind: 'app', source: { npm: 'a', integrity: '' }, env: {}, by: 'ada', at: 0 },
    })
  }
  expect(await endServices(machine, systemScheduler, 200)).toHaveLength(2)
  expect([(await polite.ended).signal, (await deaf.ended).signal]).toEqual(['SIGTERM', 'SIGKILL'])
  expect(machine.processes.markOf(foreign.mark.pid)).toEqual(foreign.mark)
})

test('a port answers when it accepts, or when its health path says 2xx', async () => {
  const { probes } = machineIn().machine
  const server = createServer(({ url }, response) => void response.writeHead(url === '/gr%C3%BCn' ? 204 : 503).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const { port } = server.address() as AddressInfo
  const answers = await Promise.all([undefined, '/grün', '/rot'].map((health) => probes.answering(port, health)))
  expect(answers).toEqual([`127.0.0.1:${port}`, `127.0.0.1:${port}`, undefined])
  await once(server.close(), 'close')
  expect(await probes.answering(port, undefined)).toBeUndefined()
})
