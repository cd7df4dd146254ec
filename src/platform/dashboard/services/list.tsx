/** The dashboard's table of the services in the selected namespace. */
import type { VNode } from 'preact'
import { Command } from '../components/action.tsx'
import { Card } from '../components/layout.tsx'
import { Badge } from '../components/notice.tsx'
import type { Tone } from '../components/notice.tsx'
import { hrefOf, useFilter } from '../components/route.ts'
import { Table } from '../components/table.tsx'
import type { Column } from '../components/table.tsx'
import { countText, counted } from '../components/format.ts'
import { useSession } from '../session/session.ts'
import { wantedPrefix } from '../../runner/codec.ts'
import { commandIn, readyText } from './model.ts'
import type { Service } from './model.ts'
import { useRates } from './rates.tsx'
import { p99Text } from './traffic.ts'

const tones: Readonly<Record<Service['condition'], Tone>> = {
  running: 'good',
  registered: 'good',
  failed: 'bad',
  down: 'bad',
  degraded: 'warn',
  waiting: 'plain',
  starting: 'plain',
  updating: 'plain',
  stopping: 'plain',
  stopped: 'plain',
}

export function Condition({ service }: { readonly service: Service }): VNode {
  return <Badge tone={tones[service.condition]}>{service.condition}</Badge>
}

const distinct = (all: readonly (string | number)[]): string => [...new Set(all)].join(', ')

export function ServiceList({ services }: { readonly services: readonly Service[] }): VNode {
  const { namespace, may } = useSession()
  const [filter, setFilter] = useFilter()
  const rates = useRates().byService
  const wanted = filter.trim().toLowerCase()
  const rows = services.filter(({ name, condition }) => name.includes(wanted) || condition === wanted)
  const columns: readonly Column<Service>[] = [
    { title: 'Service', cell: ({ name }) => <a href={hrefOf('services', [name])}>{name}</a> },
    { title: 'State', cell: (service) => <Condition service={service} /> },
    { title: 'Ready', cell: readyText },
    {
      title: 'Release',
      cell: ({ run }) => distinct(run?.instances.map((one) => one.release) ?? []) || run?.wanted?.release,
    },
    { title: 'Hosts', cell: ({ run }) => distinct(run?.instances.map((one) => one.host) ?? []) },
    {
      title: 'Calls/s',
      kind: 'number',
      cell: ({ name }) => rates?.has(name) && countText(rates.get(name)?.perSecond ?? 0),
    },
    { title: 'p99', kind: 'number', cell: ({ name }) => p99Text(rates?.get(name)) },
  ]
  if (services.length === 0) {
    return (
      <Card title="No services">
        {may('write', { prefix: wantedPrefix(namespace) }) ? (
          <>
            <p class="muted">
              Nothing runs in the namespace {namespace}. These two commands write a service and start it:
            </p>
            <Command words={['nitrostate', 'new', 'helloworld']} />
            <Command words={commandIn(namespace, 'run', 'helloworld')} />
          </>
        ) : (
          <p class="muted">The namespace {namespace} has none that you may see.</p>
        )}
      </Card>
    )
  }
  const typed = (event: Event): void => setFilter((event.currentTarget as HTMLInputElement).value)
  return (
    <Card
      title={counted(rows.length, 'service')}
      actions={
        <input
          type="search"
          aria-label="Filter by name or state"
          placeholder="Name or state"
          value={filter}
          onInput={typed}
        />
      }
    >
      <Table
        label="Services"
        columns={columns}
        rows={rows}
        keyOf={({ name }) => name}
        empty="No service has this name or state."
      />
    </Card>
  )
}
