import { Alert, Button, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link, getRouteApi } from '@tanstack/react-router'

import { write } from '../../api/client'
import { useSession } from '../../api/guard'
import { get, useWrite } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, CopyAs } from '../../shared/CopyAs'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { Time } from '../../shared/Time'
import { ControlWindow, Countdown } from './Clock'
import css from './Drills.module.css'
import { EditPlan, PlanName } from './EditPlan'
import { FailoverRun } from './FailoverRun'
import { outageStart } from './findings'
import { CallsInFlight } from './FailoverActions'
import { Lead, LeadBadge } from './Lead'
import { Result } from './Result'
import { Bypass, RunChecks } from './RunChecks'
import { Notes, Steps, Track } from './Steps'
import { type Drill, type Report, planText, recoveryText, resultOf, shownPhase } from './words'

const route = getRouteApi('/app/drills/$id')

export default function Run() {
  const { id } = route.useParams()
  const q = useQuery({ ...get('/drills/{id}', { params: { path: { id } } }), refetchInterval: (s) => (s.state.data && !(s.state.data.body.real ? s.state.data.body.finished : s.state.data.body.over) ? 2000 : false) })
  if (!q.data) return <Page title={`Run ${id}`}><Loaded of={q} lines={8}>{() => null}</Loaded></Page>
  if (q.data.body.real) return <FailoverRun run={q.data.body} />
  return <Shown drill={q.data.body} />
}

function Shown({ drill }: { drill: Drill }) {
  const title = drill.plan.title || drill.plan.name
  const controls = [...new Set(drill.steps.flatMap((s) => (s.kind === 'outage' && s.state === 'running' ? [] : s.controls ?? [])))]
  const began = outageStart(drill.steps)
  const reported = drill.over && drill.phase !== 'skipped'
  const report = useQuery({
    ...get('/reports/{id}', { params: { path: { id: drill.id } } }), retry: false, enabled: reported,
    refetchInterval: (q) => (q.state.data ? false : 1000), // the report is written just after the run ends
  }).data?.body
  // Only the report knows whether the target was met, so stay neutral until it arrives.
  const phase = drill.phase === 'done' && !drill.practice && !report ? 'finished' : shownPhase(drill.phase, drill.steps)
  return (
    <Page title={title} status={report ? <LeadBadge report={report} /> : <Result phase={phase} practice={drill.practice} size="md" />} lead={planText(drill.plan)}
      actions={<><Approve drill={drill} /><Abort drill={drill} />{drill.over && <EditPlan name={drill.plan.name} />}<CopyAs curl={{ path: `/drills/${drill.id}` }} cli={`drill show ${drill.id}`} json={drill} /></>}>
      {drill.over ? <Outcome drill={drill} phase={phase} report={report} /> : (
        <Panel className={`panel ${css.running}`} title="Current step"><Stack gap="md"><Countdown drill={drill} /><Track steps={drill.steps} /></Stack></Panel>
      )}
      {!report && <Bypass checks={drill.checks} />}
      <dl className="facts">
        <div><dt>Run</dt><dd className="mono">{drill.id}</dd></div>
        <div><dt>Plan</dt><dd><PlanName name={drill.plan.name} /></dd></div>
        <div><dt>Started by</dt><dd><Actor id={drill.actor} name={drill.actorName} /></dd></div>
        <div><dt>Reason</dt><dd>{drill.reason || (drill.due ? 'scheduled run' : 'none given')}</dd></div>
        <div><dt>{drill.startedAt ? 'Started' : 'Created'}</dt><dd><Time at={drill.startedAt ?? drill.createdAt} /></dd></div>
        {drill.over ? <div><dt>Ended</dt><dd><Time at={drill.endedAt} /></dd></div> : <div><dt>Expires</dt><dd><Time at={drill.expiresAt} /></dd></div>}
        {drill.plan.rto && <div><dt>Recovery target</dt><dd>{recoveryText(drill.plan.rto)}</dd></div>}
      </dl>
      <div className={css.two}>
        <div>
          <Panel title="Steps" note={drill.practice ? 'when each step would run' : `${drill.steps.filter((s) => s.state === 'done').length} of ${drill.steps.length} done`}><Steps steps={drill.steps} live={!drill.over} /></Panel>
          {drill.checks.length > 0 && <Panel title="Preflight"><RunChecks checks={drill.checks} /></Panel>}
        </div>
        <div>
          {!drill.over && controls.length > 0 && <Panel title="Progress by node"><Stack gap="md">{controls.slice(0, 12).map((c) => <ControlWindow key={c} id={c} />)}</Stack></Panel>}
          <Panel title="Timeline" note={began && 'from the start of the outage or drain'}><Notes notes={drill.timeline} steps={drill.steps} from={began} /></Panel>
        </div>
      </div>
    </Page>
  )
}

const outcomeColor = { up: 'green', degraded: 'yellow', down: 'red', drained: 'gray', unknown: 'gray' } as const

function outcomeTitle(drill: Drill): string {
  const run = drill.practice ? 'Practice run' : 'Drill'
  if (drill.phase === 'done') return `${run} complete`
  return `${run} ${drill.phase}${drill.code && drill.code !== drill.phase ? ` (${drill.code})` : ''}`
}

function Outcome({ drill, phase, report }: { drill: Drill; phase: string; report?: Report }) {
  const restored = !drill.practice && <Text size="sm">None of this drill’s drains or simulated outages is still active.</Text>
  if (report) return <><Lead report={report} title={outcomeTitle(drill)} actions={<Button component={Link} to={`/drills/reports/${drill.id}`} size="compact-sm" variant="default">View report</Button>} />{restored}</>
  return (
    <Alert variant="light" color={outcomeColor[resultOf(phase, undefined, drill.practice).state]} title={outcomeTitle(drill)}>
      <Stack gap="xs">
        {drill.problem && <Text size="sm">{drill.problem}</Text>}
        {restored}
      </Stack>
    </Alert>
  )
}

function Abort({ drill }: { drill: Drill }) {
  const abort = useWrite((reason: string) => write('post', '/drills/{id}/abort', { params: { path: { id: drill.id } } }, { reason }))
  if (drill.over) return null
  const out = drill.steps.flatMap((s) => (s.controls?.length ? [s.text ?? s.name] : []))
  return (
    <ConfirmAction label="Abort" title={`Abort ${drill.id}, ${drill.plan.title || drill.plan.name}?`} does={(why) => ({ curl: { method: 'POST', path: `/drills/${drill.id}/abort`, reason: why }, cli: `drill abort ${drill.id}${because(why)}` })} needs="operator" reason="optional" button={{ color: 'red', variant: 'light' }} run={(r) => abort.mutateAsync(r)}>
      <Text size="sm">{out.length > 0 ? <>Aborting immediately restores <b className="mono">{out.join(', ')}</b>. New connections return as their cached answers expire.</> : 'The drill has not moved any traffic yet, so no clients are affected.'}</Text>
      {drill.steps.some((s) => s.kind === 'webhook' && s.state === 'done') && <Text size="sm">Aborting does not undo what the drill’s webhooks did in other systems, so check those yourself.</Text>}
      <CallsInFlight steps={drill.steps} />
    </ConfirmAction>
  )
}

function Approve({ drill }: { drill: Drill }) {
  const me = useSession().data?.body.actor
  const approve = useWrite((reason: string) => write('post', '/drills/{id}/approve', { params: { path: { id: drill.id } } }, { reason }))
  const step = drill.steps.find((s) => s.kind === 'approval' && s.state === 'running')
  if (drill.over || !step) return null
  const refused = me === drill.actor ? 'You started this drill, so someone else must approve it.' : me && step.approvedBy?.includes(me) ? 'You already approved this drill.' : undefined
  return (
    <ConfirmAction label="Approve" title={`Approve ${drill.id}, ${drill.plan.title || drill.plan.name}?`} does={(why) => ({ curl: { method: 'POST', path: `/drills/${drill.id}/approve`, reason: why }, cli: `drill approve ${drill.id}${because(why)}` })} needs="operator" reason="optional" danger={false} refused={refused} button={{ variant: 'filled' }} run={(r) => approve.mutateAsync(r)}>
      <Text size="sm"><b>{planText(drill.plan)}</b>. The drill continues as soon as it has enough approvals. It has {step.approvedBy?.length ?? 0} of {step.approvals}.</Text>
    </ConfirmAction>
  )
}
