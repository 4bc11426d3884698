import { List, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'

import { get } from '../../api/queries'
import { Effects } from '../../shared/Effect'
import { Loaded } from '../../shared/Page'
import { Checks } from './Steps'
import { type StepRun, kindWord, stepText } from './words'

interface Props {
  plan: string
  /** The ID of a run that is under way, for its remaining steps. */
  run?: string
  /** Renders what follows, given the safety rules that refuse. */
  children?: (rules: string[]) => ReactNode
}

/** What a real failover would do now: its steps, their effect on clients, and the checks that do not pass. */
export function FailoverOutlook({ plan, run, children }: Props) {
  const preview = useQuery({
    ...get('/drill-plans/{name}/failover', { params: { path: { name: plan }, query: { run } } }),
    retry: false,
    gcTime: 0,
  })

  return (
    <>
      <Loaded of={preview}>
        {({ body: { steps, checks, effects = [] } }) => {
          const left = steps.filter((step) => step.state === 'waiting')
          const unchanged = left.some((step) => step.kind === 'drain')
            ? 'Its drains change no answer now, but keep clients from returning to their targets.'
            : 'These steps drain nothing, so they change no answer by themselves.'

          return (
            <>
              <List type="ordered" size="sm">
                {left.map((step) => (
                  <PlannedStep key={`${step.group} ${step.name}`} step={step} />
                ))}
              </List>
              {effects.length > 0 ? <Effects of={{ effects }} edits={[]} /> : <Text size="sm">{unchanged}</Text>}
              <Checks checks={checks.filter((check) => check.result !== 'ok')} />
            </>
          )
        }}
      </Loaded>
      {children?.(preview.data?.body.rules ?? [])}
    </>
  )
}

const namedByEffect = new Set(['approval', 'wait', 'wait-for', 'until-below'])

function PlannedStep({ step }: { step: StepRun }) {
  return (
    <List.Item>
      <b>{step.name}</b>: {step.effect}.
      {step.text && !namedByEffect.has(step.kind) && (
        <Text size="xs" c="dimmed" style={{ overflowWrap: 'anywhere' }}>
          {kindWord(step.kind)} <span className="mono">{stepText(step)}</span>
        </Text>
      )}
    </List.Item>
  )
}
