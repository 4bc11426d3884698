import { Alert, Button, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Navigate, useMatch, useParams } from '@tanstack/react-router'
import { useMemo, useState } from 'react'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { CopyAs } from '../../shared/CopyAs'
import { Go } from '../../shared/Go'
import { manualOn } from '../../shared/manual'
import { ManualLink } from '../../shared/ManualLink'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { PredictedLoads } from './PredictedLoads'
import { StatusBadge } from '../../shared/Status'
import { TailPanel } from '../../shared/Tail'
import { Time } from '../../shared/Time'
import { VerdictPanel } from '../../shared/Verdict'
import { Summary } from '../incidents/Summary'
import css from './Drills.module.css'
import { EditPlan, PlanName } from './EditPlan'
import { trendQuery } from './history'
import { Outage } from './Outage'
import { Nodes, Residual } from './ReportParts'
import { Result } from './Result'
import { Bypass, NotChecked, RunChecks } from './RunChecks'
import { Checks, Notes, Steps } from './Steps'
import { Trend } from './Trend'
import { type Report, after, compared, failoverText, phaseOf, recoveryText, trend } from './words'

export default function ReportPage() {
  const { id = '' } = useParams({ strict: false })
  const underDrills = !!useMatch({ from: '/app/drills/reports/$id', shouldThrow: false })
  const q = useQuery(get('/reports/{id}', { params: { path: { id } } }))
  if (!q.data) return <Page title={`Report ${id}`}><Loaded of={q} lines={8}>{() => null}</Loaded></Page>
  if (underDrills && q.data.body.kind !== 'drill' && !q.data.body.real) return <Navigate to="/incidents/$id" params={{ id }} replace />
  return <Shown report={q.data.body} />
}

const moments = [['first', 'first probe failed'], ['decided', 'decided'], ['committed', 'committed'], ['published', 'applied on all nodes'], ['closed', 'TTL window closed'], ['restored', 'restored'], ['recovered', 'all clients back'], ['ended', 'ended']] as const

/** When it happened, from the start of a simulated outage, or else from the decision on. */
function Times({ at, drill, real }: { at: Schemas['ReportTimes']; drill?: string; real?: boolean }) {
  const origin = drill && at.first ? 'first' : 'decided'
  const optional = real ? ['first', 'restored', 'recovered'] : ['first'] // a real failover returns no clients
  const start = at[origin]
  const from = start ? new Date(start).getTime() : undefined
  return (
    <ol className={css.times}>
      {moments.filter(([key]) => at[key] || !optional.includes(key)).map(([key, word]) => {
        const t = at[key]
        return <li key={key} data-none={t ? undefined : true}><b>{!t ? '–' : from === undefined || key === origin ? <Time at={t} /> : after(from, t)}</b>{drill && key === 'first' ? 'outage began' : word}</li>
      })}
    </ol>
  )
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
    <Page title={report.title} manual={report.real ? 'failover' : undefined} status={report.code === 'outage' ? <StatusBadge state="down" word="outage" size="md" /> : <Result phase={report.result} met={report.met} practice={report.practice} size="md" />} lead={<>{report.kind === 'failover' ? 'Failover report' : report.practice ? 'Practice report: no traffic moved' : 'Drill report'} · <span className="mono">{report.targets.join(', ')}</span></>}
      actions={<>{report.plan && <EditPlan name={report.plan} />}<Save url={url} type="text/html" name={`report-${report.id}.html`}>HTML</Save><Save url={url} type="text/markdown" name={`report-${report.id}.md`}>Markdown</Save><CopyAs curl={{ path: `/reports/${report.id}` }} cli={`drill report ${report.id}`} json={report} /></>}>
      {report.summary && <Summary sentences={report.real ? [`The failover ${report.result === 'done' ? 'is complete' : 'was aborted'}.`, ...report.summary] : report.summary} incidents={report.incidents} />}
      {report.problem && <Alert variant="light" color={phaseOf(report.result).state === 'down' ? 'red' : 'yellow'} title={report.drill || !report.code ? 'Did not complete' : report.code}><Text size="sm">{report.problem}</Text></Alert>}
      <dl className="facts">
        {report.met !== undefined && <div><dt>Result</dt><dd><StatusBadge state={report.met ? 'up' : 'degraded'} word={report.met ? 'met' : 'missed'} /></dd></div>}
        {report.outage && <Outage of={report.outage} unmeasured={report.residual || !report.at.closed ? undefined : 'traffic after cache expiry'} />}
        {(!report.outage || report.achieved) && <div><dt>{report.outage ? 'Failover decision to cache expiry' : 'Recovery time (new connections)'}</dt><dd className="num">{report.achieved ? recoveryText(report.achieved, report.rto) : 'not measured'}</dd></div>}
        {!report.outage && (!report.real || report.rto) && <div><dt>Recovery target</dt><dd className="num">{report.rto ? recoveryText(report.rto) : 'not set'}</dd></div>}
        {(at > 0 || (at === 0 && !others?.more)) && <div><dt>Trend</dt><dd>{than && before ? <>{than} (<Go to="/drills/reports/$id" params={{ id: before.id }} className="mono">{before.id}</Go>)</> : 'first measured run'}</dd></div>}
        {!report.outage && <div><dt>Plan and run</dt><dd>{report.plan ? <PlanName name={report.plan} /> : report.kind}{report.drill && <> <Go to="/drills/$id" params={{ id: report.drill }} className="mono">{report.drill}</Go></>}</dd></div>}
        {!report.outage && <div><dt>Started by</dt><dd><Actor id={report.actor} name={report.actorName} /></dd></div>}
        {report.reason && <div><dt>Reason</dt><dd>{report.reason}</dd></div>}
        <NotChecked checks={report.checks} />
      </dl>
      <Bypass checks={report.checks} />
      {report.missing?.length ? <Alert variant="light" color="yellow" title="Incomplete data"><Text size="sm"><span className="mono">{report.missing.join(', ')}</span> did not confirm that the servers were removed from DNS answers, and may have kept serving the old answers. Meridian therefore cannot tell when the last old answer expired, or how long recovery took.</Text></Alert> : null}
      {report.cut && <Alert variant="light" color="yellow" title="Report truncated"><Text size="sm">Reports are limited to 64 KiB. Some steps, checks, nodes or timeline entries are omitted.</Text></Alert>}
      {!report.practice && report.code !== 'outage' && <Panel title="Milestones" note={report.drill ? undefined : failoverText(report.at)}><Times at={report.at} drill={report.drill} real={report.real} /></Panel>}
      {report.nodes?.length ? <Panel title="Nodes" note="when each node stopped returning the old answer"><Nodes nodes={report.nodes} at={report.at} outage={report.drill && report.at.first} /></Panel> : null}
      <div className={css.two}>
        <div>
          {report.steps?.length ? <Panel title="Steps" note={report.practice && 'when each step would run'}><Steps steps={report.steps} /></Panel> : null}
          {report.tail && <TailPanel tail={report.tail} />}
          {report.verdict && <VerdictPanel verdict={report.verdict} />}
          {report.residual && <Panel title="Traffic after cached answers expired" actions={<ManualLink href={manualOn('connections')}>Open connections</ManualLink>} note={report.residual.clients ? `${report.residual.clients} network${report.residual.clients === 1 ? '' : 's'}, ${report.residual.count} requests` : undefined}><Residual of={report.residual} /></Panel>}
          {!report.residual && !report.outage && report.at.closed && <Panel title="Traffic after cached answers expired" actions={<ManualLink href={manualOn('connections')}>Open connections</ManualLink>}><Text size="sm">Not measured: Meridian received no access logs for these servers in this period. Meridian therefore cannot tell whether clients with open connections kept using the servers after cached DNS answers expired.</Text></Panel>}
          <PredictedLoads checks={report.checks} />
          {of.length > 1 && <Panel title="Recovery over time" note={`${of.length} runs of this plan, up to this one`}><Trend reports={of} /></Panel>}
          {report.checks?.length ? <Panel title={report.kind === 'drill' || report.real ? 'Preflight' : 'Safety rules'}>{report.drill ? <RunChecks checks={report.checks} /> : <Checks checks={report.checks} />}</Panel> : null}
        </div>
        <div><Panel title="Timeline" note={began && (report.at.first ? 'from the start of the outage' : 'from the decision')}><Notes notes={report.timeline ?? []} from={began} /></Panel></div>
      </div>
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
