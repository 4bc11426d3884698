import { Group, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import { get } from '../../api/queries'
import { Go } from '../../shared/Go'
import { StateIcon, StatusBadge } from '../../shared/Status'
import { useAssessment } from '../overview/useAssessment'
import { doneResult, doneWord } from './failoverResult'
import { phaseOf } from './words'

/** How a real failover that is done stands. Today's health reflects on it only while its drains are in force. */
export function useDoneResult(id: string): Parameters<typeof doneWord>[0] {
  const { status, stale } = useAssessment()
  const inForce = useQuery(get('/controls')).data?.body.items.some((control) => control.failover === id)

  return inForce ? { ...doneResult(stale ? undefined : status), inForce } : { state: 'unknown' }
}

/** The phase of a real failover. Having run all its steps is no good news while a service is down. */
export function FailoverPhase({ id, phase, size }: { id: string; phase: string; size?: 'sm' | 'md' }) {
  const result = useDoneResult(id)
  if (phase !== 'done') return <StatusBadge {...phaseOf(phase)} size={size} />

  return <StatusBadge state={result.state} word={doneWord(result)} size={size} />
}

/** What clients get now, in the words of the overview. */
export function ClientsNow() {
  const assessment = useAssessment()
  const status = assessment.stale ? undefined : assessment.status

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
