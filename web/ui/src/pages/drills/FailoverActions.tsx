import { Alert, Group, MultiSelect, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import { write } from '../../api/client'
import { useSession } from '../../api/guard'
import { get, useWrite } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { flags } from '../../shared/controlPlan'
import { because } from '../../shared/CopyAs'
import { Time } from '../../shared/Time'
import { FailoverOutlook } from './FailoverOutlook'
import type { Drill, StepRun } from './words'

interface StepProps {
  run: Drill
  step: StepRun
}

const drainsText = (run: Drill) => (run.drains?.length ? 'Its drains stay.' : 'It has no drain in force.')

/** A step that waits for people to approve the run. */
export function AwaitedApproval({ run, step }: StepProps) {
  return (
    <Alert variant="light" color="yellow" title="Waiting for approval">
      <Stack gap="xs">
        <Text size="sm">
          Somebody other than <Actor id={run.actor} name={run.actorName} /> must approve this run, here or with{' '}
          <code>{`meridian failover approve ${run.id}`}</code>. It has {step.approvedBy?.length ?? 0} of{' '}
          {step.approvals} approvals. {drainsText(run)}
        </Text>
        {step.until && (
          <Text size="sm">
            This step times out <Time at={step.until} />.
          </Text>
        )}
      </Stack>
    </Alert>
  )
}

/** A step that has failed, with the ways to go on. */
export function PausedStep({ run, step }: StepProps) {
  return (
    <Alert variant="light" color="red" title={`Paused at step ${step.name}`}>
      <Stack gap="xs">
        <Text size="sm">
          <b>Cause:</b> {step.problem}
        </Text>
        <Text size="sm">The run waits for you. {drainsText(run)}</Text>
        <Group gap="xs">
          <Retry run={run} step={step} />
          {step.kind === 'drain' && <Retry run={run} step={step} force />}
          {step.kind !== 'approval' && step.kind !== 'preflight' && <Skip run={run} step={step} />}
        </Group>
      </Stack>
    </Alert>
  )
}

/** A step that has made no progress for a minute. */
export function StalledStep({ run, step }: StepProps) {
  return (
    <Alert variant="light" color="yellow" title={`Step ${step.name} has made no progress for a minute or more`}>
      <Stack gap="xs">
        <Text size="sm">It waits for {step.waitingFor}.</Text>
        <Text size="sm">
          To go on without it: <code>{`meridian failover skip ${run.id} --step ${step.name}`}</code>
        </Text>
        <Group gap="xs">
          <Skip run={run} step={step} />
        </Group>
      </Stack>
    </Alert>
  )
}

/** Warns before an action ends steps whose webhooks are being called. */
export function CallsInFlight({ steps }: { steps: readonly StepRun[] }) {
  const names = steps.filter((step) => step.kind === 'webhook' && step.state === 'running').map((step) => step.name)
  if (names.length === 0) return null

  return (
    <Alert color="yellow" variant="light" title="A call in flight may still act">
      The webhook of step {names.join(' and ')} is being called. Meridian hangs up, but cannot stop the receiver.
    </Alert>
  )
}

function Retry({ run, step, force }: StepProps & { force?: boolean }) {
  const [override, setOverride] = useState<string[]>([])
  const params = { path: { id: run.id }, query: { step: step.name, force } }
  const retry = useWrite((reason: string) => write('post', '/drills/{id}/retry', { params }, { reason, override }))
  const command = `failover retry ${run.id} --step ${step.name}${force ? ' --force' : ''}`

  return (
    <ConfirmAction
      label={force ? 'Drain anyway' : 'Retry'}
      title={force ? `Drain ${step.text} anyway?` : `Retry step ${step.name}?`}
      needs="operator"
      reason="optional"
      danger={!!(force || step.mayHaveActed)}
      does={(why) => ({ cli: command + flags('override', ...override) + because(why) })}
      run={(reason) => retry.mutateAsync(reason)}
    >
      <Text size="sm">
        {force
          ? 'Clients leave at once. If no other server works, they get errors until one does.'
          : 'The step starts again. If it succeeds, the later steps follow.'}
      </Text>
      {step.mayHaveActed && (
        <Alert color="yellow" variant="light" title="An earlier call may have acted">
          A retry has a new Idempotency-Key, so the receiver may act twice. If the work is done, skip the step instead.
        </Alert>
      )}
      {(step.kind === 'drain' || step.kind === 'preflight') && <RuleChoice chosen={override} set={setOverride} />}
    </ConfirmAction>
  )
}

/** Lets an admin choose the safety rules that the rest of a run may break. */
function RuleChoice({ chosen, set }: { chosen: string[]; set: (rules: string[]) => void }) {
  const admin = useSession().data?.body.role === 'admin'
  const rules = useQuery(get('/safety-rules')).data?.body.items.map((rule) => rule.name) ?? []
  if (rules.length === 0) return null
  if (!admin)
    return <Text size="sm">If a safety rule refuses the step, an admin can retry it and override the rule.</Text>

  return <MultiSelect label="Safety rules to override" data={rules} value={chosen} onChange={set} />
}

export function Skip({ run, step }: StepProps) {
  const params = { path: { id: run.id }, query: { step: step.name } }
  const skip = useWrite((reason: string) => write('post', '/drills/{id}/skip', { params }, { reason }))

  return (
    <ConfirmAction
      label="Skip"
      title={`Skip step ${step.name}?`}
      needs="operator"
      reason="optional"
      does={(why) => ({ cli: `failover skip ${run.id} --step ${step.name}${because(why)}` })}
      run={(reason) => skip.mutateAsync(reason)}
    >
      <Text size="sm">
        The later steps run without it.
        {step.kind === 'drain' && ' Clients can stay at its targets, or return there, until you drain those yourself.'}
      </Text>
      <CallsInFlight steps={[step]} />
    </ConfirmAction>
  )
}

export function Abort({ run }: { run: Drill }) {
  const params = { path: { id: run.id } }
  const abort = useWrite((reason: string) => write('post', '/drills/{id}/abort', { params }, { reason }))

  return (
    <ConfirmAction
      label="Abort"
      title={`Abort failover ${run.id}?`}
      needs="operator"
      reason="optional"
      button={{ color: 'red', variant: 'light' }}
      does={(why) => ({ cli: `failover abort ${run.id}${because(why)}` })}
      run={(reason) => abort.mutateAsync(reason)}
    >
      <Text size="sm">No further step runs, and nothing that a webhook did is undone. {drainsText(run)}</Text>
      <CallsInFlight steps={run.steps} />
    </ConfirmAction>
  )
}

export function Approve({ run }: { run: Drill }) {
  const me = useSession().data?.body.actor ?? ''
  const params = { path: { id: run.id } }
  const approve = useWrite((reason: string) => write('post', '/drills/{id}/approve', { params }, { reason }))
  const [ready, setReady] = useState(false)
  const step = run.steps.find((s) => s.kind === 'approval' && s.state === 'running')
  if (!step) return null

  const involved = me === run.actor || step.approvedBy?.includes(me)
  return (
    <ConfirmAction
      label="Approve"
      title={`Approve the real failover ${run.id}?`}
      needs="operator"
      reason="optional"
      button={{ variant: 'filled' }}
      refused={involved ? 'You started or approved this run, so someone else must approve it.' : undefined}
      does={(why) => ({ cli: `failover approve ${run.id}${because(why)}` })}
      incomplete={!ready}
      run={(reason) => approve.mutateAsync(reason)}
    >
      <Text size="sm">
        This is not a drill. It goes on once it has enough approvals, and has {step.approvedBy?.length ?? 0} of{' '}
        {step.approvals}. These steps follow:
      </Text>
      <FailoverOutlook plan={run.plan.name} run={run} setReady={setReady} />
    </ConfirmAction>
  )
}
