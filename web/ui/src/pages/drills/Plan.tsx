import { Alert, Anchor, Group, Stack, Switch, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi, useNavigate } from '@tanstack/react-router'
import { useMemo, useState } from 'react'

import { type Got, write } from '../../api/client'
import { runningDrills } from '../../api/lists'
import { get, useWrite } from '../../api/queries'
import { costly } from '../../api/refresh'
import { actorText } from '../../shared/Actor'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { applies, because, CopyAs, shell } from '../../shared/CopyAs'
import { ErrorBox } from '../../shared/ErrorBox'
import { Go } from '../../shared/Go'
import { ManagedBy } from '../../shared/ManagedBy'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { Time, parseDuration, span } from '../../shared/Time'
import { useSeen } from '../../shared/useSeen'
import { Waiting } from '../../shared/Waiting'
import { EditLink } from '../edit/EditLink'
import { RunningNow } from './Clock'
import css from './Drills.module.css'
import { Failovers } from './Failovers'
import { runsQuery, trendQuery } from './history'
import { Preview } from './Preview'
import { Result } from './Result'
import { StartFailover } from './StartFailover'
import { Checks, Steps } from './Steps'
import { Trend } from './Trend'
import { type Plan, assumptions, listedPhase, phaseOf, planText, rampText, recoveryText, scheduleText, shownPhase, trend } from './words'

const route = getRouteApi('/app/drills/plans/$name')

export default function PlanPage() {
  const { name } = route.useParams()
  const q = useQuery(get('/drill-plans/{name}', { params: { path: { name } } }))
  if (!q.data) return <Page title={name}><Loaded of={q} lines={8}>{() => null}</Loaded></Page>
  return <Shown got={q.data} />
}

const length = (d?: string) => (d ? span(parseDuration(d)) : undefined)
const windowText = (w: NonNullable<Plan['allowed']>[number]) => `${w.days?.length ? `${w.days.join(' ')} ` : ''}${w.from} – ${w.to}`

function Shown({ got }: { got: Got<Plan> }) {
  const plan = got.body
  const { service } = route.useSearch()
  const navigate = route.useNavigate()
  const preflight = useQuery({ ...get('/drill-plans/{name}/preflight', { params: { path: { name: plan.name } } }), retry: false, refetchInterval: 15_000, meta: costly(15_000) })
  const runs = useQuery(runsQuery({ plan: plan.name, limit: 12 })).data?.body
  const reports = useQuery(trendQuery(plan.name)).data?.body.items
  const mine = runs?.items ?? []
  const going = useQuery(runningDrills).data?.body.items[0]
  const of = useMemo(() => (reports ? trend(reports, plan.name) : []), [reports, plan.name])
  const assume = useMemo(() => assumptions(plan), [plan])
  const check = preflight.data?.body
  const failing = check?.checks.filter((c) => c.result === 'fail') ?? []
  const busy = going && going.plan.name !== plan.name ? `Drill ${going.id} (${going.plan.name}) is running. Only one drill can run at a time.` : going ? `This plan is already running as ${going.id}.` : undefined
  return (
    <Page title={plan.title || plan.name} lead={<>{planText(plan)} · <span className="mono">{plan.name}</span>{plan.practice && ' · Practice only: no traffic moves'} <ManagedBy of={plan} /></>}
      status={going?.plan.name === plan.name ? <StatusBadge {...phaseOf(shownPhase(going.phase, going.steps))} /> : check && <StatusBadge state={!check.ok ? 'down' : check.checks.some((c) => c.result === 'warn') ? 'degraded' : 'up'} word={!check.ok ? 'a drill cannot run now' : 'ready to run'} />}
      actions={<>
        <Start plan={plan} refused={busy ?? (failing.length > 0 ? `Preflight failed: ${failing.map((c) => c.text).join('; ')}` : undefined)} assume={assume} />
        {!plan.simulate && !plan.practice && <StartFailover plan={plan.name} />}
        <EditLink to={`/edit/drill-plan/${encodeURIComponent(plan.name)}`} variant="default">Edit</EditLink>
        <Remove got={got} />
        <CopyAs curl={{ path: `/drill-plans/${plan.name}` }} cli={applies('drillPlans', plan)} json={plan} />
      </>}>
      {going && going.plan.name === plan.name && <RunningNow drill={going} />}
      <Failovers plan={plan.name} />
      <dl className="facts">
        <div><dt>Schedule</dt><dd>{plan.schedule ? <>{scheduleText(plan.schedule.cron)}{plan.schedule.jitter && parseDuration(plan.schedule.jitter) > 0 ? `, up to ${length(plan.schedule.jitter)} later` : ''}</> : 'on demand'}</dd></div>
        {!plan.steps?.length && <div><dt>Holds for</dt><dd>{length(plan.hold ?? '15m')} after cached DNS answers expire</dd></div>}
        {rampText(plan) && <div><dt>Clients</dt><dd>{rampText(plan)}</dd></div>}
        <div><dt>Recovery target</dt><dd>{plan.rto ? recoveryText(plan.rto) : 'none'}</dd></div>
        <div><dt>Approvals</dt><dd>{plan.approvals ? `${plan.approvals} required` : 'none'}</dd></div>
        <div><dt>A drill aborts when</dt><dd className={plan.abortWhen?.length ? 'mono' : undefined}>{plan.abortWhen?.join(', ') || 'a real failure occurs'}</dd></div>
        <div><dt>Time limit</dt><dd>{length(plan.expires) ?? 'automatic'}</dd></div>
        {plan.allowed?.length ? <div><dt>Starts only during</dt><dd>{plan.allowed.map(windowText).join(', ')} UTC</dd></div> : null}
        {plan.blocked?.length ? <div><dt>Never starts during</dt><dd>{plan.blocked.map(windowText).join(', ')} UTC</dd></div> : null}
      </dl>
      <div className={css.two} data-even>
        <div>
          <Panel title="Steps" note={check ? String(check.steps.length) : undefined}>{check ? <Steps steps={check.steps} planned /> : preflight.error ? null : <Waiting height={120} />}</Panel>
        </div>
        <div>
          <Panel title="Preflight" note={check ? (check.ok ? 'passed' : `${failing.length} of ${check.checks.length} checks failed`) : undefined} actions={<Anchor component="button" size="xs" onClick={() => void preflight.refetch()}>Check again</Anchor>}>
            {preflight.error && !check ? <ErrorBox error={preflight.error} retry={() => void preflight.refetch()} /> : check ? <Checks checks={check.checks} /> : <Waiting height={80} />}
          </Panel>
        </div>
      </div>
      {assume.length > 0 ? <Preview assume={assume} service={service} set={(s) => void navigate({ search: { service: s }, replace: true })} />
        : <Panel title="Who moves"><Text size="sm">{plan.simulate?.vantage ? `The drill ignores probe results from ${plan.simulate.vantage}. The remaining nodes then decide which servers are up. DNS answers change only if a server’s state changes as a result.` : plan.simulate?.nameserver ? `Resolvers get no response from ${plan.simulate.nameserver} and retry with another nameserver. Answers stay the same.` : 'No clients move. This plan has no drain or simulated outage.'}</Text></Panel>}
      <div className={css.two}>
        <div><Panel title="Runs" note={runs?.more ? <Go to="/drills" search={{ plan: plan.name }} size="xs" className="underlined">All runs</Go> : String(mine.length)}>
          {mine.length === 0 ? <Text size="sm" c="dimmed">This plan has had no drill yet. Try a practice run, which checks whether the drill could start and shows when each step would happen. A practice run changes nothing.</Text> : (
            <ul className="plainlist">{mine.map((d) => (
              <li key={d.id} className="change"><Group gap="xs"><Go to="/drills/$id" params={{ id: d.id }} className="mono">{d.id}</Go><Result phase={listedPhase(d)} practice={d.practice} unmeasured={d.targetResult === 'not-measured'} met={reports?.find((r) => r.drill === d.id)?.met} /><Text size="xs" c="dimmed">{[d.code, d.reason || (d.due && 'scheduled'), actorText(d.actor, d.actorName)].filter(Boolean).join(' · ')}</Text></Group><Text size="xs" c="dimmed"><Time at={d.startedAt ?? d.createdAt} /></Text></li>
            ))}</ul>
          )}
        </Panel></div>
        <div><Panel title="Recovery over time">{of.length > 1 ? <Trend reports={of} height={150} /> : <Text size="sm" c="dimmed">{of.length === 1 ? `The first run moved new connections in ${recoveryText(of[0]!.achieved!)}.` : 'No measurements yet.'} A chart appears after two runs.</Text>}</Panel></div>
      </div>
    </Page>
  )
}

function Start({ plan, refused, assume }: { plan: Plan; refused?: string; assume: string[] }) {
  const navigate = useNavigate()
  const [practice, setPractice] = useState(false)
  const start = useWrite((reason: string) => write('post', '/drills', { body: { plan: plan.name, practice: practice || undefined } }, { reason }))
  return (
    <ConfirmAction label="Start drill" title={`Start a drill of ${plan.title || plan.name}?`} does={(why) => ({ curl: { method: 'POST', path: '/drills', body: { plan: plan.name, practice: practice || undefined }, reason: why }, cli: `drill start ${shell(plan.name)}${practice ? ' --practice' : ''}${because(why)}` })} needs="operator" refused={refused} danger={!practice && !plan.practice} button={{ variant: 'filled' }}
      run={async (reason) => { const made = await start.mutateAsync(reason); void navigate({ to: '/drills/$id', params: { id: (made.body as { id: string }).id } }) }}>
      <Text size="sm">{planText(plan)}{plan.steps?.length ? '' : <>, hold for {length(plan.hold ?? '15m')} after cached DNS answers expire, then restore</>}. {plan.approvals ? `The drill starts after ${plan.approvals} other ${plan.approvals === 1 ? 'person approves' : 'people approve'} it.` : 'The drill starts immediately.'}</Text>
      {assume.length > 0 && !practice && !plan.practice && <Alert color="yellow" variant="light" title="This moves real traffic"><Text size="sm">The drill removes <b className="mono">{assume.map((a) => a.slice(a.indexOf(':') + 1)).join(', ')}</b> from DNS answers. You can abort at any time. New connections return as their cached answers expire.</Text></Alert>}
      <Switch checked={practice || !!plan.practice} disabled={plan.practice} onChange={(e) => setPractice(e.currentTarget.checked)} label="Practice: check that the drill could start and show its timing, without moving traffic" />
    </ConfirmAction>
  )
}

function Remove({ got }: { got: Got<Plan> }) {
  const navigate = useNavigate()
  const [seen, remember] = useSeen(got.etag)
  const remove = useWrite((reason: string) => write('delete', '/drill-plans/{name}', { params: { path: { name: got.body.name } } }, { etag: seen, reason }))
  return (
    <ConfirmAction label="Delete" title={`Delete the plan ${got.body.name}?`} does={(why) => ({ curl: { method: 'DELETE', path: `/drill-plans/${got.body.name}`, reason: why }, cli: `delete ${shell(`drill-plan/${got.body.name}`)}${because(why)}` })} needs="editor" onOpen={remember} run={async (reason) => { await remove.mutateAsync(reason); void navigate({ to: '/drills' }) }}>
      <Stack gap={4}><Text size="sm">{got.body.schedule && `The drill will no longer run on its schedule (${scheduleText(got.body.schedule.cron)}). `}If this drill is running now, that run continues. Past reports are kept. No clients move.</Text></Stack>
    </ConfirmAction>
  )
}
