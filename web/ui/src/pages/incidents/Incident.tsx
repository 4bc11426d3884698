import { Group, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { CopyAs } from '../../shared/CopyAs'
import { countryName } from '../../shared/Effect'
import { Go } from '../../shared/Go'
import { count } from '../../shared/number'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { Time, age } from '../../shared/Time'
import { Outage } from '../drills/Outage'
import ReportPage from '../drills/Report'
import { badgeOf } from './states'
import { Summary } from './Summary'

const route = getRouteApi('/app/incidents/$id')

/** An incident, or the report of one of its failovers. */
export default function IncidentPage() {
  const { id } = route.useParams()
  return id.startsWith('i') ? <Incident id={id} /> : <ReportPage />
}

function Incident({ id }: { id: string }) {
  const query = useQuery({ ...get('/incidents/{id}', { params: { path: { id } } }), refetchInterval: 5000 })
  const incident = query.data?.body
  if (!incident) {
    return (
      <Page title={`Incident ${id}`}>
        <Loaded of={query} lines={8}>
          {() => null}
        </Loaded>
      </Page>
    )
  }

  return (
    <Page
      title={incident.title}
      lead={`Incident ${id} ${incident.ended ? 'is over' : 'is ongoing'}. This is the record of node ${incident.node}.`}
      actions={<CopyAs curl={{ path: `/incidents/${id}` }} cli={`incidents ${id}`} json={incident} />}
    >
      <Summary sentences={incident.summary} />
      {incident.reports?.map((report) => (
        <dl key={report.id} className="facts">
          {report.outage && <Outage of={report.outage} />}
          <div>
            <dt>Failover report</dt>
            <dd>
              <Go to="/incidents/$id" params={{ id: report.id }} className="mono">
                {report.id}
              </Go>
            </dd>
          </div>
        </dl>
      ))}
      <Panel title="Services and clients">
        <Stack>
          {incident.effects?.map((effect, i) => (
            <Effect key={i} effect={effect} />
          ))}
        </Stack>
      </Panel>
    </Page>
  )
}

function Effect({ effect }: { effect: Schemas['IncidentEffect'] }) {
  const more = effect.serviceCount - effect.services.length
  return (
    <Stack gap={4}>
      <Group gap="xs" fz="sm">
        <StatusBadge {...badgeOf(effect.state)} />
        <span>
          for {age(effect.duration)} from <Time at={effect.began} full />
        </span>
        {effect.services.map((name) => (
          <Go key={name} to="/services/$name" params={{ name }} size="sm" className="mono">
            {name}
          </Go>
        ))}
        {more > 0 && <span>and {count(more)} more</span>}
      </Group>
      {effect.moves?.map((move, i) => (
        <Text key={i} size="sm">
          <b>
            From {move.from} to {move.to}
          </b>
          {move.countries && `: ${move.countries.map((code) => countryName(code)).join(', ')}`}
        </Text>
      ))}
    </Stack>
  )
}
