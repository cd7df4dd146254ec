/** Compiles Go programs against Debian's sources of etcd's client, without the network. */
import { expect, TestProcess } from '../harness/index.ts'

export const goPackages = {
  'golang-go': '/usr/bin/go',
  'golang-etcd-server-dev': '/usr/share/gocode/src/go.etcd.io/etcd/clientv3',
}

export async function buildGo(folder: string, executable: string): Promise<void> {
  const environment = { ...process.env, GO111MODULE: 'off', GOPATH: '/usr/share/gocode', CGO_ENABLED: '0' }
  const build = new TestProcess(goPackages['golang-go'], ['build', '-o', executable], { cwd: folder, environment })
  expect((await build.ended).code === 0, () => build.err)
}
