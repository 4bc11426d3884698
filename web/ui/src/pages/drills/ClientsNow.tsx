import { Group, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import { Go } from '../../shared/Go'
import { StateIcon, StatusBadge } from '../../shared/Status'
import { statusQuery } from '../overview/ask'
import { doneResult } from './failoverResult'
import { phaseOf } from './words'

/** The node's present assessment, or undefined if it cannot be read. */
export function useAssessment() {
  const status = useQuery(statusQuery)
  return status.isError ? undefined : status.data?.body
}

/** The phase of a real failover. Having run all its steps is no good news while a service is down. */
export function FailoverPhase({ phase, size }: { phase: string; size?: 'sm' | 'md' }) {
  const { state, trouble } = doneResult(useAssessment())
  if (phase !== 'done') return <StatusBadge {...phaseOf(phase)} size={size} />

  return <StatusBadge state={state} word={state === 'down' ? `done; ${trouble}` : 'done'} size={size} />
}

/** What clients get now, in the words of the overview. */
export function ClientsNow() {
  const status = useAssessment()

  return (
    <Group gap="xs" wrap="nowrap" align="baseline">
      <StateIcon state={status?.tone ?? 'unknown'} />
      <Text size="sm">
        <b>Now:</b> {status?.headline ?? 'not measured'}.{' '}
        <Go to="/" c="inherit" className="underlined">
          Overview
        </Go>
      </Text>
    </Group>
  )
}
