import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { silentLogger } from '../../base/index.ts'
import { openNode } from '../../src/node/index.ts'
import { checkVariables } from '../../src/server/misspelt-variables.ts'

function emptyFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'variables-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

test.each([
  ['NITROSTATE_PEER', 'NITROSTATE_PEERS'],
  ['NITROSTATE_DISCOVERY', 'NITROSTATE_DISCOVER'],
  ['NITROSTATE_BACKUPDIR', 'NITROSTATE_BACKUP_DIR'],
  ['NITROSTATE_BACKUP_COMAND', 'NITROSTATE_BACKUP_COMMAND'],
])('a server with %s founds no cluster', async (name, meant) => {
  const checked = checkVariables({ dataDir: emptyFolder() }, { [name]: 'x' }, silentLogger)
  await expect(checked).rejects.toThrow(`did you mean ${meant}?`)
})

test('a server that joins or restarts only warns of a misspelt variable', async () => {
  const [dataDir, warn, environment] = [emptyFolder(), vi.fn(), { NITROSTATE_PEER: 'x' }]
  await checkVariables({ dataDir, join: ['a:1'] }, environment, { ...silentLogger, warn })
  const node = await openNode({ dataDir })
  await node.close()
  await checkVariables({ dataDir }, environment, { ...silentLogger, warn })
  expect(warn).toHaveBeenCalledTimes(2)
})

test('the variables of settings, of other commands and of Kubernetes pass', async () => {
  const names = 'PEERS CONFIG ENDPOINTS USER KEY JOIN_SECRET_VALUE BACKUP_FILE PORT SERVICE_HOST PEERS_PORT'.split(' ')
  const environment = Object.fromEntries(names.map((name) => [`NITROSTATE_${name}`, 'x']))
  await expect(checkVariables({ dataDir: emptyFolder() }, environment, silentLogger)).resolves.toBeUndefined()
})
