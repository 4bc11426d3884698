import { Stack, Text } from '@mantine/core'

import type { Schemas } from '../../api/client'
import { StatusBadge } from '../../shared/Status'

/** What a server's sidecar does, and what is wrong with it. */
export function Jobs({ jobs }: { jobs: Schemas['ServerJobs'] }) {
  return (
    <Stack gap={2} align="flex-start">
      <Text size="xs" c="dimmed">
        Jobs: {jobs.names.join(', ') || 'none'}
      </Text>
      {jobs.state !== 'working' && (
        <StatusBadge state={jobs.state === 'unknown' ? 'unknown' : 'degraded'} word={jobs.state} size="xs" />
      )}
      {jobs.state === 'failing' && (
        <Text size="xs" c="dimmed" lineClamp={3} title={jobs.problem}>
          {jobs.problem}
        </Text>
      )}
    </Stack>
  )
}
