import { Box, Group, Stack, Text, Title } from '@mantine/core'
import { useLocation } from '@tanstack/react-router'
import { type ReactNode, useEffect } from 'react'

import { problemOf } from '../api/problem'
import { ErrorBox } from './ErrorBox'
import { type Topic, manualFor, manualOn } from './manual'
import { ManualLink } from './ManualLink'
import { Time } from './Time'
import { Waiting } from './Waiting'

/** A page: its name, a line that says what it shows, and what one can do there. */
export function Page({ title, lead, actions, children, status, manual }: { manual?: Topic; title: string; lead?: ReactNode; actions?: ReactNode; children: ReactNode; status?: ReactNode }) {
  const path = useLocation({ select: (l) => l.pathname })
  useEffect(() => {
    document.title = `${title} · Meridian`
  }, [title])
  return (
    <Stack gap="md" className="page">
      <Group justify="space-between" align="flex-start" gap="sm">
        <Box miw={0}>
          <Group gap="sm"><Title order={1} className="pagetitle">{title}</Title>{status}<ManualLink href={manual ? manualOn(manual) : manualFor(path)} /></Group>
          {lead && <Text size="sm" c="dimmed" mt={2}>{lead}</Text>}
        </Box>
        {actions && <Group gap="xs">{actions}</Group>}
      </Group>
      {children}
    </Stack>
  )
}

interface Asked<T> {
  data?: T
  dataUpdatedAt?: number
  error: unknown
  isPending: boolean
  refetch: () => unknown
}

/** What a query gave, or that it is under way, or why it failed. What was there before stays on the screen with its time, unless it is gone. */
export function Loaded<T>({ of, children, lines = 4 }: { of: Asked<T>; children: (data: T) => ReactNode; lines?: number }) {
  const gone = !!of.error && [403, 404].includes(problemOf(of.error).status)
  if (of.data !== undefined && !gone) return <>{!!of.error && !!of.dataUpdatedAt && <Text size="sm" c="dimmed" role="status">Not refreshed. This is from <Time at={of.dataUpdatedAt} full />.</Text>}{children(of.data)}</>
  if (of.error) return <ErrorBox error={of.error} retry={() => void of.refetch()} />
  return <Waiting lines={lines} />
}
