import { Button, Group, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'

import { type Schemas, read, write } from '../../api/client'
import { useWhyNot } from '../../api/guard'
import { get, useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { Guarded } from '../../shared/Guarded'
import { because, CopyAs, shell } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { withOwners } from '../../shared/ManagedBy'
import { Older, useNewest } from '../../shared/Older'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { type State, StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { ReceiverForm } from './ReceiverForm'
import { ReceiverPlan } from './ReceiverPlan'
import { testDelivery } from './testDelivery'

type Status = Schemas['ReceiverStatus']
type Delivery = Schemas['Delivery']
const small = { size: 'compact-xs' } as const
const how: Record<Delivery['status'], [State, string]> = { delivered: ['up', 'delivered'], retrying: ['degraded', 'retrying'], failed: ['down', 'failed'] }

export default function Notifications() {
  const list = useQuery({ ...get('/notifications'), refetchInterval: 10_000 })
  const { limit, showAll } = useNewest()
  const deliveries = useQuery({ ...get('/notifications/deliveries', { params: { query: { limit } } }), placeholderData: (old) => old, refetchInterval: 10_000 })
  const columns = useMemo<Column<Status>[]>(() => [
    { key: 'name', title: 'Receiver', width: 'minmax(130px, 1fr)', sort: (r) => r.name, cell: (r) => <b className="mono">{r.name}</b> },
    { key: 'kind', title: 'Kind', width: '120px', sort: (r) => r.kind, cell: (r) => r.kind },
    { key: 'state', title: 'State', width: '128px', cell: (r) => <StatusBadge state={r.failing ? 'down' : r.lastSuccess ? 'up' : 'unknown'} word={r.failing ? 'failing' : r.lastSuccess ? 'working' : 'not used yet'} /> },
    { key: 'told', title: 'Last delivery', width: '128px', sort: (r) => r.lastSuccess ?? '', cell: (r) => <Time at={r.lastSuccess} /> },
    { key: 'why', title: 'Error', long: true, width: 'minmax(140px, 2fr)', cell: (r) => r.failing && <Text span size="xs" c="dimmed" title={r.failing}>{r.failing}</Text> },
    { key: 'act', title: '', width: '220px', align: 'right', cell: (r) => <Group gap={6} justify="flex-end" wrap="nowrap"><Test name={r.name} /><ReceiverForm name={r.name} /><Remove name={r.name} /></Group> },
  ], [])
  return (
    <Page title="Notifications" lead="Where Meridian sends alerts about outages, drains and changes.">
      <Loaded of={list}>
        {({ body }) => body.items.length === 0
          ? <EmptyState title="No receivers yet" command="meridian notify add pagerduty" action={<ReceiverForm />}>Meridian can alert you to events such as outages and drains. Alerts can go to PagerDuty, email, Slack, Teams, Discord, Alertmanager or a webhook. Each destination is called a receiver, and you choose which alerts it gets. In YAML, receivers are listed under <span className="mono">notifications</span>.</EmptyState>
          : <DataTable label="Receivers" rows={body.items} columns={withOwners(columns, body.items)} id={(r) => r.name} sortBy={{ key: 'name' }} tools={<><ReceiverForm /><CopyAs curl={{ path: '/notifications' }} cli="notify list" json={body} /></>} />}
      </Loaded>
      <Panel title="Deliveries" note="the latest notifications that the current leader sent, newest first">
        <Loaded of={deliveries}>{({ body }) => <Deliveries items={body.items} />}</Loaded>
        <Older what="deliveries" more={deliveries.data?.body.more} show={showAll} />
      </Panel>
    </Page>
  )
}

function Deliveries({ items }: { items: Delivery[] }) {
  const columns = useMemo<Column<Delivery>[]>(() => [
    { key: 'text', title: 'Message', width: 'minmax(200px, 2.4fr)', text: (d) => d.text, cell: (d) => <span title={d.text}>{d.text}</span> },
    { key: 'receiver', title: 'To', width: 'minmax(100px, 0.8fr)', sort: (d) => d.receiver, text: (d) => d.receiver, cell: (d) => <span className="mono">{d.receiver}{d.test ? ' (test)' : ''}</span> },
    { key: 'status', title: 'State', width: '118px', sort: (d) => d.status, text: (d) => d.status, cell: (d) => <StatusBadge state={how[d.status][0]} word={how[d.status][1]} /> },
    { key: 'attempts', title: 'Attempts', width: '84px', align: 'right', sort: (d) => d.attempts, cell: (d) => <span className="num">{d.attempts}</span> },
    { key: 'at', title: 'Last attempt', width: '128px', sort: (d) => d.at, cell: (d) => <Time at={d.at} /> },
    { key: 'error', title: 'Response', long: true, wrap: true, width: 'minmax(120px, 1.4fr)', text: (d) => d.error ?? '', cell: (d) => (d.error || d.code) && <Text span size="xs" c="dimmed" title={d.error}>{d.error ?? `Status ${d.code}`}</Text> },
  ], [])
  if (items.length === 0) return <Text size="sm" c="dimmed">No notifications have been sent since the cluster elected its current leader.</Text>
  return <DataTable label="Deliveries" rows={items} columns={columns} id={(d) => `${d.id} ${d.receiver} ${d.at}`} height="420px" />
}

function Test({ name }: { name: string }) {
  const whyNot = useWhyNot('operator')
  const test = useQuery(testDelivery(name))
  const d = test.error ? undefined : test.data?.body
  return (
    <Guarded why={whyNot ?? (d ? `${how[d.status][1]}${d.error ? `: ${d.error}` : ''}` : test.error?.message)}>
      <Button size="compact-xs" variant="default" aria-label={d || test.error ? undefined : `Test ${name}`} color={d?.status === 'delivered' ? 'green' : undefined} loading={test.isFetching} aria-disabled={!!whyNot} data-disabled={whyNot ? true : undefined}
        onClick={() => { if (!whyNot) void test.refetch() }}>{d ? (d.status === 'delivered' ? 'Delivered' : 'Failed') : test.error ? 'Refused' : 'Test'}</Button>
    </Guarded>
  )
}

function Remove({ name }: { name: string }) {
  const [etag, setEtag] = useState<string>()
  const remove = useWrite((reason: string) => write('delete', '/notifications/{name}', { params: { path: { name } } } as never, { etag, reason }))
  return (
    <ConfirmAction label="Delete" title={`Delete the receiver ${name}?`} does={(why) => ({ curl: { method: 'DELETE', path: `/notifications/${name}`, reason: why }, cli: `delete ${shell(`notification/${name}`)}${because(why)}` })} needs="editor" button={small} run={(reason) => remove.mutateAsync(reason)}
      onOpen={() => void read('/notifications/{name}', { params: { path: { name } } }).then((r) => setEtag(r.etag), () => undefined)}>
      <ReceiverPlan change={{ deleteObject: { object: `notification/${name}` } }} />
      <Text size="sm">{name} stops receiving notifications. Pending retries are dropped.</Text>
    </ConfirmAction>
  )
}
