import { Button, Group, Text, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useState } from 'react'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { type Column, DataTable } from '../../shared/DataTable'
import { Go } from '../../shared/Go'
import { Loaded } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { useZone } from '../../shared/prefs'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { badgeOf, serviceStates } from './states'
import { lasted, notAsked } from './words'

type Incident = Schemas['Incident']
type Filter = { service?: string; country?: string; from?: string; to?: string }

const route = getRouteApi('/app/incidents')

const columns: Column<Incident>[] = [
  {
    key: 'title',
    title: 'What happened',
    width: 'minmax(180px, 2fr)',
    wrap: true,
    cell: (v) => (
      <div>
        <Go to="/incidents/$id" params={{ id: v.id }}>
          {v.title}
        </Go>
        {v.unrepaired && (
          <Text size="sm" c="var(--m-down-text)">
            {v.unrepaired}
          </Text>
        )}
      </div>
    ),
  },
  {
    key: 'state',
    title: 'At worst',
    width: '140px',
    sort: (v) => serviceStates.findIndex((s) => s.key === v.state),
    cell: (v) => <StatusBadge {...badgeOf(v.state)} />,
  },
  {
    key: 'lasted',
    title: 'Lasted',
    width: '170px',
    wrap: true,
    cell: (v) => (v.ended ? lasted(v) : <b>{lasted(v)}</b>),
  },
  {
    key: 'at',
    title: 'Began',
    width: '200px',
    align: 'right',
    long: true,
    sort: (v) => -Date.parse(v.began),
    cell: (v) => <Time at={v.began} full />,
  },
]

/** Returns a time of a day in the form that the API takes, or undefined if there is no such day. */
function timeOn(day: string | undefined, time: string, utc: boolean) {
  const at = new Date(`${day ?? ''}T${time}${utc ? 'Z' : ''}`)
  return Number.isNaN(at.getTime()) ? undefined : at.toISOString()
}

function FilterForm({ initial, submit }: { initial: Filter; submit: (filter: Filter) => void }) {
  const [filter, setFilter] = useState(initial)
  const bind = (key: keyof Filter) => ({
    size: 'xs',
    value: filter[key] ?? '',
    onChange: (e: { target: { value: string } }) =>
      setFilter({ ...filter, [key]: e.target.value.trimStart() || undefined }),
  })

  return (
    <form
      onSubmit={(e) => {
        e.preventDefault()
        submit(filter)
      }}
    >
      <Group align="end" gap="xs" mb="sm">
        <TextInput label="Service" placeholder="any" {...bind('service')} />
        <TextInput label="Clients’ country" placeholder="any" w={120} {...bind('country')} />
        <TextInput label="From" type="date" {...bind('from')} />
        <TextInput label="To" type="date" {...bind('to')} />
        <Button type="submit" size="xs" variant="default">
          Filter
        </Button>
      </Group>
    </form>
  )
}

/** The incidents, by service, country and time. */
export function List() {
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const utc = useZone()[0] === 'utc'
  const { service, country, from, to } = search
  const query = { service, country, since: timeOn(from, '00:00:00', utc), until: timeOn(to, '23:59:59.999', utc) }
  const list = useQuery({ ...get('/incidents', { params: { query } }), refetchInterval: 5000 })

  return (
    <Panel title="The last 90 days" note="Drains and drills are not incidents.">
      <FilterForm
        key={JSON.stringify(search)}
        initial={search}
        submit={(filter) => void navigate({ search: filter })}
      />
      <Loaded of={list}>
        {({ body }) => (
          <>
            {body.items.length > 0 && (
              <DataTable
                label="Incidents"
                rows={body.items}
                columns={columns}
                id={(v) => v.id}
                sortBy={{ key: 'at' }}
                open={({ id }) => void navigate({ to: '/incidents/$id', params: { id } })}
              />
            )}
            <Text size="sm" c="dimmed">
              {body.items.length === 0 && 'No matching incidents are on record. '}
              {body.more && 'There are older ones; choose earlier days. '}
              {body.beginsAt && (
                <>
                  Incidents before <Time at={body.beginsAt} full /> may be missing.{' '}
                </>
              )}
              {body.missing && notAsked(body.missing)}
            </Text>
          </>
        )}
      </Loaded>
    </Panel>
  )
}
