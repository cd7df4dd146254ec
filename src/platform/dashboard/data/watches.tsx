/** The dashboard's Watches tab. A member knows only its own watches, so each member is queried separately. */
import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import { latin1, messageOf, prefixEnd } from '../../../../base/index.ts'
import { checkedWatches } from '../../../api/codec.ts'
import type { WatchInfo, WatchList } from '../../../api/index.ts'
import type { Client } from '../../../client/web.ts'
import { pause, useLive } from '../components/live.ts'
import type { Feed } from '../components/live.ts'
import { Badge, Loaded, Notice } from '../components/notice.tsx'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { countText, counted } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { connectViaGateway } from '../session/connection.ts'
import { Filter, KeyName } from './controls.tsx'
import { isInternalWatch } from './internal.ts'
import { keyText } from './keys.ts'
import { ShowInternal, useShowsInternal } from './show-internal.tsx'

interface Answer {
  readonly member: string
  /** Undefined if the member has not answered; then there is an error. */
  readonly list?: WatchList
  readonly error?: unknown
}

type Row = WatchInfo & { readonly member: string; readonly id: string }

const everyMs = 2000
const timeoutMs = 1500

async function askAll(client: Client, { signal, show, fail }: Feed<readonly Answer[]>): Promise<void> {
  const links = new Map<string, Client>()
  const ask = async (member: string): Promise<Answer> => {
    try {
      const own =
        links.get(member) ??
        (await connectViaGateway({ token: client.token, signal, connectTimeoutMs: timeoutMs }, member))
      links.set(member, own)
      return { member, list: checkedWatches(await own.admin.watches({ timeoutMs, signal })) }
    } catch (error) {
      // Reconnect next time, with the latest token.
      void links.get(member)?.close()
      links.delete(member)
      return { member, error }
    }
  }
  while (!signal.aborted) {
    try {
      const answers = await Promise.all((await client.admin.members({ signal })).map(({ name }) => ask(name)))
      show(() => answers)
    } catch (error) {
      fail(error)
    }
    await pause(everyMs, signal)
  }
  await Promise.all([...links.values()].map((own) => own.close()))
}

function Range({ watch }: { readonly watch: WatchInfo }): VNode {
  const [start, end] = [latin1(watch.start), latin1(watch.end)]
  const isAll = end === '' && (start === '' || start === '\x01')
  const rest =
    end === `${start}\0` ? '' : end === prefixEnd(start) ? '…' : end === '' ? ' and on' : ` to ${keyText(end)}`
  return (
    <>
      {isAll ? 'all' : <KeyName of={start} rest={rest} isInternal={isInternalWatch(watch)} />}{' '}
      {watch.of === 'documents' && <Badge>documents</Badge>}
    </>
  )
}

const columns: readonly Column<Row>[] = [
  { title: 'Keys', cell: (watch) => <Range watch={watch} /> },
  { title: 'Client', cell: ({ client, address }) => (client === '' ? "the node's process" : `${client}, ${address}`) },
  { title: 'User', cell: ({ user }) => user },
  { title: 'Member', cell: ({ member }) => member },
  {
    title: 'State',
    cell: ({ slow }) => (slow ? <Badge tone="warn">slow</Badge> : <Badge tone="good">keeps up</Badge>),
  },
  { title: 'Behind', kind: 'number', cell: ({ behind }) => countText(behind) },
]

export function Watches(): VNode {
  const { client } = useSession()
  const showsInternal = useShowsInternal()
  const [typed, setTyped] = useState('')
  const live = useLive<readonly Answer[]>((feed) => askAll(client, feed), [client])
  const content = (answers: readonly Answer[]): VNode => {
    const sum = (of: (list: WatchList) => number): number =>
      answers.reduce((all, { list }) => all + (list ? of(list) : 0), 0)
    const all = answers.flatMap(
      ({ member, list }) => list?.watches.map((one, at) => ({ ...one, member, id: `${member} ${at}` })) ?? [],
    )
    const shown = all.filter((one) => showsInternal || !isInternalWatch(one))
    const hidden = all.length - shown.length
    const rows = shown
      .filter((one) =>
        [keyText(latin1(one.start)), one.client, one.address, one.user].some((text) => text.includes(typed)),
      )
      .toSorted(
        (a, b) =>
          Number(b.slow) - Number(a.slow) ||
          b.behind - a.behind ||
          Number(isInternalWatch(a)) - Number(isInternalWatch(b)),
      )
    const count = sum((list) => list.count)
    return (
      <>
        {answers.map(
          ({ member, list, error }) =>
            list === undefined && (
              <Notice tone="warn">
                The watches of {member} are missing: {messageOf(error)}
              </Notice>
            ),
        )}
        <Table
          label="Watches"
          columns={columns}
          rows={rows}
          keyOf={({ id }) => id}
          empty="There are no watches to show."
        />
        <p class="muted">
          {counted(count, 'watch', 'watches')}, {countText(sum((list) => list.slow))} slow.
          {hidden > 0 && ` ${counted(hidden, 'internal one is', 'internal ones are')} hidden.`}
          {count > all.length && ' Each member lists those that are furthest behind.'} A slow reader misses nothing
          until history is compacted.
        </p>
      </>
    )
  }
  return (
    <section class="card" aria-label="Watches">
      <div class="row">
        <Filter label="Key, client or user" value={typed} onInput={setTyped} />
        <ShowInternal what="watches" />
      </div>
      <Loaded live={live}>{content}</Loaded>
    </section>
  )
}
