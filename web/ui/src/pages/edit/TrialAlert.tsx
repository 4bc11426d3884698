import { Alert, Button, Stack, Text } from '@mantine/core'

import type { Objection } from './trial'

const most = 5 // checks

/** Lists the health checks that stopped a save, and lets the user go ahead. */
export function TrialAlert({ objection, saveAnyway }: { objection: Objection; saveAnyway: () => void }) {
  const blocking = objection.checks.filter((c) => c.blocking)
  return (
    <Alert color="red" py="xs">
      <Stack gap="xs" align="flex-start" style={{ overflowWrap: 'anywhere' }}>
        <Text size="sm">
          <b>Not saved.</b> {objection.summary}.{blocking.length > 0 && ' Check the addresses and the monitor.'}
        </Text>
        {blocking.slice(0, most).map((c) => (
          <Text size="sm" key={c.check}>
            <b className="mono">{c.destination}</b> ({c.check}), seen from {c.detail}
          </Text>
        ))}
        {blocking.length > most && <Text size="sm">and {blocking.length - most} more</Text>}
        <Button size="compact-sm" variant="default" onClick={saveAnyway}>
          Save anyway
        </Button>
      </Stack>
    </Alert>
  )
}
