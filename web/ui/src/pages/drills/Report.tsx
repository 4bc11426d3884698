import { Alert, Button, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Navigate, useMatch, useParams } from '@tanstack/react-router'
import { useMemo, useState } from 'react'

import { get } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { CopyAs } from '../../shared/CopyAs'
import { Go } from '../../shared/Go'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { PredictedLoads } from './PredictedLoads'
import { TailPanel } from '../../shared/Tail'
import { Time } from '../../shared/Time'
import { Summary } from '../incidents/Summary'
import css from './Drills.module.css'
import { EditPlan, PlanName } from './EditPlan'
import { trendQuery } from './history'
import { Evidence, Lead, LeadBadge } from './Lead'
import { Outage } from './Outage'
import { Nodes, Residual } from './ReportParts'
import { RunChecks } from './RunChecks'
import { Checks, Notes, Steps } from './Steps'
import { Trend } from './Trend'
import { type Report, compared, trend } from './words'

export default function ReportPage() {
  const { id = '' } = useParams({ strict: false })
  const underDrills = !!useMatch({ from: '/app/drills/reports/$id', shouldThrow: false })
  const q = useQuery(get('/reports/{id}', { params: { path: { id } } }))
  if (!q.data) return <Page title={`Report ${id}`}><Loaded of={q} lines={8}>{() => null}</Loaded></Page>
  if (underDrills && q.data.body.kind !== 'drill' && !q.data.body.real) return <Navigate to="/incidents/$id" params={{ id }} replace />
  return <Shown report={q.data.body} />
}

function kindText(report: Report): string {
  if (report.real) return 'Report of a real failover'
  if (report.drill) return report.practice ? 'Practice report: no traffic moved' : 'Drill report'
  return report.result === 'promoted' ? 'Report of a promotion' : 'Report of an automatic failover'
}

function Shown({ report }: { report: Report }) {
  const others = useQuery(trendQuery(report.plan, { from: report.id })).data?.body
  const of = useMemo(() => (others && report.plan ? trend(others.items, report.plan).filter((r) => r.targets.join() === report.targets.join()) : []), [others, report.plan, report.targets])
  const at = of.findIndex((r) => r.id === report.id)
  const before = at > 0 ? of[at - 1] : undefined
  const than = compared(report.achieved, before?.achieved)
  const began = report.drill && (report.at.first ?? report.at.decided)
  const url = `/api/v1/reports/${report.id}`
  return (
    <Page title={report.title} manual={report.real ? 'failover' : undefined} status={<LeadBadge report={report} />} lead={<>{kindText(report)} · <span className="mono">{report.targets.map((t) => t.replace(/^endpoint\//, 'server ')).join(', ')}</span></>}
      actions={<>{report.plan && <EditPlan name={report.plan} />}<Save url={url} type="text/html" name={`report-${report.id}.html`}>HTML</Save><Save url={url} type="text/markdown" name={`report-${report.id}.md`}>Markdown</Save><CopyAs curl={{ path: `/reports/${report.id}` }} cli={`${report.kind === 'drill' ? 'drill' : 'failover'} report ${report.id}`} json={report} /></>}>
      <Lead report={report} />
      {report.summary && <Summary sentences={report.summary} incidents={report.incidents} />}
      {report.drill && (
        <dl className="facts">
          <div><dt>Plan and run</dt><dd>{report.plan && <PlanName name={report.plan} />} <Go to="/drills/$id" params={{ id: report.drill }} className="mono">{report.drill}</Go></dd></div>
          <div><dt>Started by</dt><dd><Actor id={report.actor} name={report.actorName} /></dd></div>
          <div><dt>Ended</dt><dd><Time at={report.at.ended} /></dd></div>
          {report.reason && <div><dt>Reason</dt><dd>{report.reason}</dd></div>}
          {than && before && <div><dt>Trend</dt><dd>{than} (<Go to="/drills/reports/$id" params={{ id: before.id }} className="mono">{before.id}</Go>)</dd></div>}
        </dl>
      )}
      {report.cut && <Alert variant="light" color="yellow" title="Report truncated"><Text size="sm">Reports are limited to 64 KiB. Some steps, checks, nodes or timeline entries are omitted.</Text></Alert>}
      <Evidence report={report}>
        {report.outage && <dl className="facts"><div><dt>Began</dt><dd><Time at={report.at.first ?? report.at.decided ?? report.at.ended} full /></dd></div><Outage of={{ ...report.outage, split: undefined }} /></dl>}
        {report.residual?.clients ? <Panel title="Clients that came after cached answers expired"><Residual of={report.residual} /></Panel> : null}
        {report.nodes?.length ? <Panel title="Nodes" note="when each node’s answers changed, and when the cached ones expired"><Nodes nodes={report.nodes} at={report.at} outage={report.at.first} /></Panel> : null}
        <div className={css.two}>
          <div>
            {report.steps?.length ? <Panel title="Steps" note={report.practice && 'when each step would run'}><Steps steps={report.steps} /></Panel> : null}
            {report.tail && <TailPanel tail={report.tail} ended />}
            <PredictedLoads checks={report.checks} />
            {of.length > 1 && <Panel title="Recovery over time" note={`${of.length} runs of this plan, up to this one`}><Trend reports={of} /></Panel>}
            {report.checks?.length ? <Panel title={report.drill ? 'Preflight' : 'Safety rules'}>{report.drill ? <RunChecks checks={report.checks} /> : <Checks checks={report.checks} />}</Panel> : null}
          </div>
          <div><Panel title="Timeline" note={began && 'from the start of the outage or drain'}><Notes notes={report.timeline ?? []} steps={report.steps} from={began} /></Panel></div>
        </div>
      </Evidence>
    </Page>
  )
}

/** Saves the report as the API renders it. */
function Save({ url, type, name, children }: { url: string; type: string; name: string; children: string }) {
  const [failed, setFailed] = useState<string>()
  const save = async () => {
    setFailed(undefined)
    const res = await fetch(url, { headers: { Accept: type }, credentials: 'same-origin' }).catch(() => undefined)
    if (!res?.ok) return setFailed(res ? `Download failed with HTTP ${res.status}. Try again.` : 'Download failed: the node is not responding.')
    const href = URL.createObjectURL(await res.blob())
    const a = Object.assign(document.createElement('a'), { href, download: name })
    a.click()
    setTimeout(() => URL.revokeObjectURL(href), 10_000)
  }
  return <>{failed && <Text size="sm" c="var(--m-down-text)" role="alert">{failed}</Text>}<Button size="compact-sm" variant="default" onClick={() => void save()}>{children}</Button></>
}
