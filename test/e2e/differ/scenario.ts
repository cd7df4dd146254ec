/** Runs a fixed script against etcd and against NitroState, and compares what it saw. */
import { inspect, isDeepStrictEqual } from 'node:util'
import { readSource } from '../../sources.ts'
import { expect } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { Servers } from './servers.ts'

/** A difference that is meant: what NitroState answers, and words of the manual that say so. */
export interface Documented {
  readonly ours: unknown
  readonly manual: string
}

export type See = (what: string, seen: unknown, documented?: Documented) => void
export type Script = (servers: Servers, see: See) => Promise<void>

export const three = ['n1', 'n2', 'n3']

/** `ok`, or the code and text of an error. */
export const outcome = ({ code, message }) => (code === undefined ? 'ok' : `${code} ${message}`)

/** An answer without the header, which identifies the server. */
export const content = ({ header: _header, ...rest }) => rest

export async function compareScript(report: Report, directory: string, founders: string[], script: Script) {
  const manual = readSource('docs/reference/etcd-compatibility.md').text.replaceAll(/\s+/g, ' ')
  const observe = async (servers: Servers, at: number) => {
    const all = new Map<string, { seen: unknown; documented?: Documented }>()
    await report.check(`the script ends on ${['etcd', 'NitroState'][at]}`, () =>
      script(servers, (what, seen, documented) => void all.set(what, { seen, documented })),
    )
    await servers.close()
    return all
  }
  const [etcd, ours] = await Promise.all((await Servers.both(directory, founders)).map(observe))
  for (const [what, { seen, documented }] of ours) {
    await report.check(what, () => {
      const theirs = etcd.get(what)?.seen
      const both = `etcd: ${inspect(theirs, { depth: 9 })}\nours: ${inspect(seen, { depth: 9 })}`
      expect(seen !== undefined && isDeepStrictEqual(seen, documented === undefined ? theirs : documented.ours), both)
      if (documented === undefined) return undefined
      expect(manual.includes(documented.manual), `the manual does not say "${documented.manual}"\n${both}`)
      return isDeepStrictEqual(seen, theirs) ? undefined : 'differs as the manual says'
    })
  }
}
