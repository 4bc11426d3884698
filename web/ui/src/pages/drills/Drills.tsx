import { Anchor, Group, Select, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useMemo } from 'react'

import { runningDrills } from '../../api/lists'
import { get } from '../../api/queries'
import { actorText } from '../../shared/Actor'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { withOwners } from '../../shared/ManagedBy'
import { Older, useNewest } from '../../shared/Older'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { Time, parseDuration } from '../../shared/Time'
import { EditLink } from '../edit/EditLink'
import { RunningNow } from './Clock'
import { Failovers } from './Failovers'
import { reportsQuery, runsQuery, trendQuery } from './history'
import { Recovery, Result, recoveryOf } from './Result'
import { Trend } from './Trend'
import { type Drill, type Plan, type Report, listedPhase, planText, scheduleText, trend } from './words'

const route = getRouteApi('/app/drills')

interface PlanRow { plan: Plan; known: boolean; last?: Drill; report?: Report }
interface Past { id: string; title: string; plan?: string; targets: string; phase: string; code?: string; at?: string; achieved?: string; atLeast?: boolean; except?: string[]; rto?: string; met?: boolean; report: boolean; practice?: boolean; actor?: string }

const plans: Column<PlanRow>[] = [
  { key: 'name', title: 'Plan', width: 'minmax(130px, 1fr)', sort: (r) => r.plan.name, text: (r) => `${r.plan.name} ${r.plan.title ?? ''}`, cell: (r) => <Go to="/drills/plans/$name" params={{ name: r.plan.name }} fw={600} className="mono">{r.plan.name}</Go> },
  { key: 'what', title: 'Scenario', width: 'minmax(180px, 2fr)', text: (r) => planText(r.plan), cell: (r) => <span title={r.plan.title}>{planText(r.plan)}{r.plan.practice && <Text span size="xs" c="dimmed"> practice only</Text>}</span> },
  { key: 'when', title: 'Schedule', width: 'minmax(130px, 1.1fr)', sort: (r) => r.plan.schedule?.cron ?? '', cell: (r) => r.plan.schedule ? scheduleText(r.plan.schedule.cron) : <Text span size="sm" c="dimmed">on demand</Text> },
  { key: 'last', title: 'Last drill', width: 'minmax(240px, 1.3fr)', cell: (r) => r.last ? <Group gap="0 8px" align="baseline" display="inline-flex"><Result phase={listedPhase(r.last)} met={r.report?.drill === r.last.id ? r.report.met : undefined} practice={r.last.practice} unmeasured={r.last.targetResult === 'not-measured'} /><Go to="/drills/$id" params={{ id: r.last.id }} size="xs"><Time at={r.last.startedAt ?? r.last.createdAt} /></Go></Group> : r.known && <Text span size="sm" c="dimmed">never</Text> },
  { key: 'rto', title: 'Recovery', width: '210px', align: 'right', cell: (r) => <Recovery achieved={r.report?.achieved} rto={r.report ? r.report.rto : r.plan.rto} met={r.report?.met} /> },
  { key: 'edit', title: '', width: '56px', align: 'right', cell: (r) => <Go to="/edit/$kind/$name" params={{ kind: 'drill-plan', name: r.plan.name }} aria-label={`Edit ${r.plan.name}`}>Edit</Go> },
]

const past: Column<Past>[] = [
  { key: 'id', title: 'Run', width: '92px', text: (r) => r.id, cell: (r) => r.report ? <Go to="/drills/reports/$id" params={{ id: r.id }} fw={600} className="mono">{r.id}</Go> : <Go to="/drills/$id" params={{ id: r.id }} fw={600} className="mono">{r.id}</Go> },
  { key: 'title', title: 'Title', width: 'minmax(150px, 1.4fr)', wrap: true, text: (r) => `${r.title} ${r.plan ?? ''} ${r.targets}`, cell: (r) => <span title={r.targets}>{r.title}{r.targets && r.targets !== r.title && <Text span size="xs" c="dimmed" className="mono"> {r.targets}</Text>}</span> },
  { key: 'result', title: 'Result', width: 'minmax(170px, 1fr)', sort: (r) => r.phase, text: (r) => `${r.phase} ${r.code ?? ''} ${r.practice ? 'practice' : ''} ${r.met === false ? 'target missed' : ''}`, cell: (r) => <><Result phase={r.phase} met={r.met} practice={r.practice} unmeasured={!!r.rto && r.met === undefined} />{r.code && r.code !== r.phase && <Text span size="xs" c="dimmed"> ({r.code})</Text>}</> },
  { key: 'rto', title: 'Recovery', width: '210px', align: 'right', sort: (r) => (r.achieved ? parseDuration(r.achieved) : -1), cell: (r) => <Recovery {...r} /> },
  { key: 'actor', title: 'By', width: 'minmax(90px, .8fr)', text: (r) => r.actor ?? '', cell: (r) => <Text span size="sm" c="dimmed">{r.actor}</Text> },
  { key: 'at', title: 'When', width: '140px', align: 'right', sort: (r) => (r.at ? -new Date(r.at).getTime() : 0), cell: (r) => r.at ? <Time at={r.at} /> : '' },
]

export default function Drills() {
  const { q, plan } = route.useSearch()
  const navigate = route.useNavigate()
  const planned = useQuery(get('/drill-plans'))
  const { limit, showAll } = useNewest(q)
  const drills = useQuery({ ...runsQuery({ plan, limit }), placeholderData: (old) => old })
  const reports = useQuery({ ...reportsQuery({ plan, limit }), placeholderData: (old) => old })
  const lastRuns = useQuery(runsQuery({ latest: true }))
  const lastMeasured = useQuery(reportsQuery({ latest: true, measured: true })).data?.body.items
  const runs = drills.data?.body.items
  const told = reports.data?.body.items
  const rows = useMemo<PlanRow[]>(() => (planned.data?.body.items ?? []).map((p) => ({ plan: p, known: !!lastRuns.data, last: lastRuns.data?.body.items.find((d) => d.plan.name === p.name), report: lastMeasured?.find((r) => r.plan === p.name) })), [planned.data, lastRuns.data, lastMeasured])
  const history = useMemo<Past[]>(() => {
    const known = new Set(told?.map((r) => r.id))
    return [
      ...(told ?? []).map((r): Past => ({ id: r.id, title: r.title, plan: r.plan, targets: r.targets.join(', '), phase: r.result, code: r.code, at: r.at.decided ?? r.at.ended, ...recoveryOf(r), report: true, practice: r.practice, actor: actorText(r.actor, r.actorName) })),
      ...(runs ?? []).filter((d) => d.over && !known.has(d.id)).map((d): Past => ({ id: d.id, title: d.plan.title || d.plan.name, plan: d.plan.name, practice: d.practice, targets: (d.plan.evacuate ?? []).join(', '), phase: d.phase, code: d.code, at: d.startedAt ?? d.createdAt, report: false, actor: actorText(d.actor, d.actorName) })),
    ].sort((a, b) => Date.parse(b.at ?? '') - Date.parse(a.at ?? ''))
  }, [told, runs])
  const more = drills.data?.body.more || reports.data?.body.more
  const going = useQuery(runningDrills).data?.body.items ?? []
  const named = [...new Set([...(lastMeasured ?? []), ...(told ?? [])].flatMap((r) => (r.plan && r.achieved ? [r.plan] : [])))].sort()
  const shown = plan ?? named[0]
  const measured = useQuery(trendQuery(shown, { limit })).data?.body
  const points = measured && shown ? trend(measured.items, shown) : []
  const set = (next: { q?: string; plan?: string }) => void navigate({ search: { q, plan, ...next }, replace: true })
  return (
    <Page title="Drills and real failovers" lead="A drill rehearses a plan, and measures how quickly new connections move. In an outage, run the plan as a real failover."
      actions={<>{rows.length > 0 && <EditLink to="/drills/new">New drill</EditLink>}<CopyAs curl={{ path: '/drills' }} cli="drill list" json={drills.data?.body} /></>}>
      {going.map((d) => <RunningNow key={d.id} drill={d} />)}
      <Failovers plan={plan} />
      {planned.data?.body.schedulesPaused && <Text size="sm" role="status">A restore has paused all scheduled drills. If this cluster replaces the old one, have an admin run <code>meridian drill resume</code>.</Text>}
      <Loaded of={planned}>
        {({ body }) => body.items.length === 0 ? (
          <EmptyState title="No drill plans yet" action={<EditLink to="/drills/new">New drill</EditLink>} command="meridian apply -f drill.yaml">
            A drill removes a region, provider or pool from DNS answers. It then waits until cached answers have expired. After a time that you choose, the drill brings the traffic back.
            The report shows whether new connections moved as quickly as you wanted. A drill stops automatically if a real failure happens while it runs.
          </EmptyState>
        ) : <Panel title="Plans" note={String(body.items.length)}><DataTable label="Drill plans" rows={rows} columns={withOwners(plans, rows, (r) => r.plan)} id={(r) => r.plan.name} sortBy={{ key: 'name' }} height="420px" open={(r) => void navigate({ to: '/drills/plans/$name', params: { name: r.plan.name } })} /></Panel>}
      </Loaded>
      {points.length > 1 && shown && (
        <Panel title="Recovery over time" note={`${measured?.more ? 'the last ' : ''}${points.length} runs`} actions={named.length > 1 || plan ? <Select size="xs" aria-label="Plan" data={named} value={shown} onChange={(v) => set({ plan: v ?? undefined })} allowDeselect={false} /> : <Text size="xs" className="mono">{shown}</Text>}>
          <Trend reports={points} />
        </Panel>
      )}
      <Loaded of={reports}>
        {() => history.length === 0 && !q && !plan ? (planned.data?.body.items.length ? <Text size="sm" c="dimmed">No drills have run yet.</Text> : null) : (
          <Panel title="History" note={<>Automatic failovers are under <Go to="/incidents" size="xs" className="underlined">Incidents</Go>.</>}>
            <Stack gap="xs">
              {plan && <Text size="sm">Showing runs of <b className="mono">{plan}</b>. <Anchor component="button" size="sm" onClick={() => set({ plan: undefined })}>Show all</Anchor></Text>}
              <DataTable label="Past drills" rows={more ? history.slice(0, limit) : history} columns={past} id={(r) => r.id} sortBy={{ key: 'at' }} filter={{ value: q ?? '', set: (v) => set({ q: v || undefined }), placeholder: 'Plan, target, result' }}
                open={(r) => void (r.report ? navigate({ to: '/drills/reports/$id', params: { id: r.id } }) : navigate({ to: '/drills/$id', params: { id: r.id } }))} />
              <Older what="runs" more={more} full={reports.data?.body.full} show={showAll} />
            </Stack>
          </Panel>
        )}
      </Loaded>
    </Page>
  )
}
