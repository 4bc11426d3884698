import { Alert, Button, Group, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'

import { get } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { CopyAs } from '../../shared/CopyAs'
import { LiftAction } from '../../shared/Drain'
import { Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { Time } from '../../shared/Time'
import { Advice } from './Advice'
import { ClientsNow, FailoverPhase, useDoneResult } from './ClientsNow'
import { Countdown } from './Clock'
import css from './Drills.module.css'
import { PlanName } from './EditPlan'
import { Abort, Approve, AwaitedApproval, PausedStep, Skip, StalledStep } from './FailoverActions'
import { Bypass, RunChecks } from './RunChecks'
import { Notes, Steps } from './Steps'
import type { Drill } from './words'

const guardKinds = new Set(['approval', 'preflight'])

/** The page of a real failover. It leads with what an operator has to decide. */
export function FailoverRun({ run }: { run: Drill }) {
  const approval = run.steps.find((step) => step.state === 'running' && step.kind === 'approval')
  const waiting = run.steps.find((step) => step.state === 'running' && !step.stalled && !guardKinds.has(step.kind))

  return (
    <Page
      title={`Real failover: ${run.plan.title || run.plan.name}`}
      status={<FailoverPhase id={run.id} phase={run.phase} size="md" />}
      manual="failover"
      lead={run.reason}
      actions={
        <>
          <Approve run={run} />
          {!run.over && <Abort run={run} />}
          <CopyAs curl={{ path: `/drills/${run.id}` }} cli={`failover show ${run.id}`} json={run} />
        </>
      }
    >
      {run.steps
        .filter((step) => step.paused)
        .map((step) => (
          <PausedStep key={step.name} run={run} step={step} />
        ))}
      {run.steps
        .filter((step) => step.stalled)
        .map((step) => (
          <StalledStep key={step.name} run={run} step={step} />
        ))}
      {approval && <AwaitedApproval run={run} step={approval} />}
      {run.over ? <Outcome run={run} /> : <ClientsNow />}
      {run.steps.some((step) => step.state === 'running' && step.kind !== 'approval') && (
        <Panel
          className={`panel ${css.running}`}
          title="Current step"
          actions={waiting && <Skip key={waiting.name} run={run} step={waiting} />}
        >
          <Countdown drill={run} />
        </Panel>
      )}
      <Bypass checks={run.checks} />
      <dl className="facts">
        <div>
          <dt>Run</dt>
          <dd className="mono">{run.id}</dd>
        </div>
        <div>
          <dt>Plan</dt>
          <dd>
            <PlanName name={run.plan.name} />
          </dd>
        </div>
        <div>
          <dt>Started by</dt>
          <dd>
            <Actor id={run.actor} name={run.actorName} />
          </dd>
        </div>
        <div>
          <dt>Started</dt>
          <dd>
            <Time at={run.createdAt} />
          </dd>
        </div>
      </dl>
      <div className={css.two}>
        <div>
          <Panel title="Steps">
            <Steps steps={run.steps} live={!run.over} />
          </Panel>
          {run.checks.length > 0 && (
            <Panel title="Preflight">
              <RunChecks checks={run.checks} />
            </Panel>
          )}
        </div>
        <div>
          <Panel title="Timeline">
            <Notes notes={run.timeline} />
          </Panel>
        </div>
      </div>
    </Page>
  )
}

const outcomeColor = { up: 'green', degraded: 'yellow', down: 'red', drained: 'gray', unknown: 'gray' } as const

/** How a run ended, what clients get now, and how to return its clients. */
function Outcome({ run }: { run: Drill }) {
  const controls = useQuery(get('/controls')).data?.body.items ?? []
  const targets = controls.filter((c) => run.drains?.includes(c.id)).map((c) => c.target)
  const drains = controls.filter((c) => c.action === 'drain' && !c.local && targets.includes(c.target))
  const { state, trouble } = useDoneResult(run.id)

  const done = run.phase === 'done'
  const doneTitle = trouble ? `Failover ${run.id} has run its steps, but ${trouble}` : 'Failover complete'
  const color = outcomeColor[done || state === 'down' ? state : 'degraded']

  return (
    <Alert variant="light" color={color} title={done ? doneTitle : 'Failover aborted'}>
      <Stack gap="xs">
        <ClientsNow />
        {run.problem && <Text size="sm">{run.problem}</Text>}
        {run.next?.map((text) => (
          <Advice key={text} text={text} />
        ))}
        {drains.map((drain) => (
          <Group key={drain.id} gap="xs">
            <LiftAction id={drain.id} what={drain.target} />
            <Text size="sm">
              <b className="mono">{drain.target}</b>: {drain.reason}
            </Text>
          </Group>
        ))}
        {run.finished && (
          <Group>
            <Button component={Link} to={`/drills/reports/${run.id}`} size="compact-sm" variant="default">
              View report
            </Button>
          </Group>
        )}
      </Stack>
    </Alert>
  )
}
