import { Alert, Button, Group, Stack } from '@mantine/core'
import { useClipboard } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { CopyAs } from '../../shared/CopyAs'
import { Go } from '../../shared/Go'
import { count } from '../../shared/number'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { Points } from '../../shared/Points'
import { StatusBadge } from '../../shared/Status'
import { Outage } from '../drills/Outage'
import ReportPage from '../drills/Report'
import { Folded } from './Folded'
import css from './Incident.module.css'
import { Moves } from './Moves'
import { Paged } from './Paged'
import { Servers } from './Servers'
import { badgeOf } from './states'
import { Summary } from './Summary'
import { Timeline } from './Timeline'
import { caveats, lasted } from './words'

const route = getRouteApi('/app/incidents/$id')

const namesInSentence = 4 // that an event of the timeline gives in full

/** An incident, or the report of one of its failovers. */
export default function IncidentPage() {
  const { id } = route.useParams()
  const { service } = route.useSearch()
  if (service) return <Paged id={id} service={service} />
  return id.startsWith('i') ? <Incident key={id} id={id} /> : <ReportPage />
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

  const { timeline = [], servers = [], moves = [], reports = [], nodes = [incident.node] } = incident
  const doubts = caveats(incident)

  return (
    <Page
      title={incident.headline ?? incident.title}
      lead={`Incident ${incident.id}, as recorded by ${nodes.join(', ')}.`}
      actions={
        <>
          <CopySummary sentences={incident.summary} />
          <CopyAs curl={{ path: `/incidents/${incident.id}` }} cli={`incidents ${incident.id}`} json={incident} />
        </>
      }
    >
      {incident.unrepaired && (
        <Alert color="red" variant="light" p="xs" role="note">
          {incident.unrepaired}
        </Alert>
      )}
      <Facts incident={incident} />
      {doubts.length > 0 && (
        <Alert color="yellow" variant="light" p="xs" role="note" aria-label="What is uncertain">
          <Points of={doubts} />
        </Alert>
      )}
      <div className={css.columns}>
        <Stack>
          {timeline.length > 0 ? <Timeline events={timeline} /> : <Summary sentences={incident.summary} />}
          <Servers incident={incident} />
        </Stack>
        {moves.length > 0 && <Moves moves={moves} servers={servers} />}
      </div>
      {incident.serviceCount > namesInSentence && <Services incident={incident} />}
      <Folded of={reports} most={2} noun="reports">
        {(shown) => shown.map((report) => <Timings key={report.id} report={report} />)}
      </Folded>
    </Page>
  )
}

function Facts({ incident }: { incident: Schemas['Incident'] }) {
  return (
    <dl className="facts">
      <div>
        <dt>At worst</dt>
        <dd>
          <StatusBadge {...badgeOf(incident.state)} />
        </dd>
      </div>
      <div>
        <dt>Lasted</dt>
        <dd className="num">{lasted(incident)}</dd>
      </div>
    </dl>
  )
}

function CopySummary({ sentences }: { sentences: readonly string[] }) {
  const clipboard = useClipboard({ timeout: 1200 })
  return (
    <Button size="compact-sm" variant="default" onClick={() => clipboard.copy(sentences.join('\n'))}>
      {clipboard.copied ? 'Copied' : 'Copy summary'}
    </Button>
  )
}

function Services({ incident }: { incident: Schemas['Incident'] }) {
  return (
    <Panel title="Services" note={count(incident.serviceCount)}>
      <Group gap="2px 14px" fz="sm">
        <Folded of={incident.services} total={incident.serviceCount} most={8} noun="services">
          {(shown) =>
            shown.map((name) => (
              <Go key={name} to="/services/$name" params={{ name }} className="mono anywhere">
                {name}
              </Go>
            ))
          }
        </Folded>
      </Group>
    </Panel>
  )
}

function Timings({ report }: { report: Schemas['Report'] }) {
  return (
    <dl className="facts">
      <div>
        <dt>{report.result === 'promoted' ? 'Promotion' : 'Automatic failover'}</dt>
        <dd>
          <Go to="/incidents/$id" params={{ id: report.id }} className="mono">
            {report.id}
          </Go>
        </dd>
      </div>
      {report.outage && <Outage of={report.outage} />}
    </dl>
  )
}
