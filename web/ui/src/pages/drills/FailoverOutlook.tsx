import { Alert, Checkbox, List, Text } from '@mantine/core'
import { useTimeout } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { type ReactNode, useLayoutEffect, useState } from 'react'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { Effects } from '../../shared/Effect'
import { Loaded } from '../../shared/Page'
import { Checks } from './Steps'
import { type Drill, type StepRun, kindWord, stepText } from './words'

interface Props {
  plan: string
  /** A run that is under way, for its remaining steps. */
  run?: Drill
  /** Called with whether the dialog may be confirmed. */
  setReady: (ready: boolean) => void
  /** Renders what follows, given the safety rules that refuse. */
  children?: (rules: string[]) => ReactNode
}

const patience = 5_000 // a preview that takes longer does not hold up a failover

const remaining = (steps: StepRun[]) => steps.filter((step) => step.state === 'waiting')

/** What somebody agrees to: the steps, and where clients go. Shares are left out, since they move with the traffic. */
function gistOf({ steps, effects = [] }: { steps: StepRun[]; effects?: Schemas['Effect'][] }): string {
  const destinations = effects.flatMap((effect) => (effect.routes ?? effect.moves).map((move) => move.to))
  const planned = remaining(steps).map(({ name, kind, text, effect }) => [name, kind, text, effect])
  return JSON.stringify([planned, [...new Set(destinations)].sort()])
}

/** What a real failover would do now: its steps, their effect on clients, and the checks that do not pass. */
export function FailoverOutlook({ plan, run, setReady, children }: Props) {
  const preview = useQuery({
    ...get('/drill-plans/{name}/failover', { params: { path: { name: plan }, query: { run: run?.id } } }),
    retry: false,
    gcTime: 0,
    refetchInterval: 10_000, // its check of capacity depends on loads
  })

  const [overdue, setOverdue] = useState(false)
  useTimeout(() => setOverdue(true), patience, { autoInvoke: true })

  const gist = preview.data && gistOf(preview.data.body)
  const [first, setFirst] = useState(gist)
  const [acknowledged, setAcknowledged] = useState<string>()
  if (first === undefined && gist !== undefined) setFirst(gist)

  const changed = gist !== first || acknowledged !== undefined
  const ready = preview.isPending ? overdue : !changed || acknowledged === gist
  useLayoutEffect(() => {
    setReady(ready)
    return () => setReady(false)
  }, [ready, setReady])

  // An approver still needs the steps.
  if (run && preview.error && !preview.data)
    return (
      <>
        <PlannedSteps steps={remaining(run.steps)} />
        <Text size="sm">This node cannot show who would move. {preview.error.message}</Text>
      </>
    )

  return (
    <>
      <Loaded of={preview}>
        {({ body: { steps, checks, effects = [] } }) => {
          const left = remaining(steps)
          const unchanged = left.some((step) => step.kind === 'drain')
            ? 'Its drains change no answer now, but keep clients from returning to their targets.'
            : 'These steps drain nothing, so they change no answer by themselves.'

          return (
            <>
              <PlannedSteps steps={left} />
              {effects.length > 0 ? (
                <Effects of={{ effects }} at={preview.dataUpdatedAt} edits={[]} />
              ) : (
                <Text size="sm">{unchanged}</Text>
              )}
              <Checks checks={checks.filter((check) => check.result !== 'ok')} />
            </>
          )
        }}
      </Loaded>
      {changed && (
        <Alert color="yellow" variant="light" title="This has changed">
          <Checkbox
            label="I have read the steps and destinations above again"
            checked={acknowledged === gist}
            onChange={(event) => setAcknowledged(event.currentTarget.checked ? gist : '')}
          />
        </Alert>
      )}
      {children?.(preview.data?.body.rules ?? [])}
    </>
  )
}

function PlannedSteps({ steps }: { steps: StepRun[] }) {
  return (
    <List type="ordered" size="sm">
      {steps.map((step) => (
        <PlannedStep key={`${step.group} ${step.name}`} step={step} />
      ))}
    </List>
  )
}

const namedByEffect = new Set(['approval', 'wait', 'wait-for', 'until-below'])

function PlannedStep({ step }: { step: StepRun }) {
  return (
    <List.Item>
      <b>{step.name}</b>
      {step.effect && `: ${step.effect}.`}
      {step.text && !namedByEffect.has(step.kind) && (
        <Text size="xs" c="dimmed" style={{ overflowWrap: 'anywhere' }}>
          {kindWord(step.kind)} <span className="mono">{stepText(step)}</span>
        </Text>
      )}
    </List.Item>
  )
}
