import { Alert, Button, Stack, Text } from '@mantine/core'

import type { Schemas } from '../../api/client'
import { type Objection, readdresses } from './trial'

const most = 5 // checks

interface Props {
  objection: Objection
  plan?: Schemas['ConfigResult']
  saveAnyway: () => void
}

/** Lists the health checks that stopped a save, and lets the user go ahead. */
export function TrialAlert({ objection, plan, saveAnyway }: Props) {
  const blocking = objection.checks.filter((c) => c.blocking)
  const risky = readdresses(plan?.changes ?? [])
  return (
    <Alert color="red" py="xs">
      <Stack gap="xs" align="flex-start" style={{ overflowWrap: 'anywhere' }}>
        <Text size="sm">
          <b>Not saved.</b> {objection.refusal && `The change was refused, because ${objection.refusal}. `}
          {objection.summary}.{blocking.length > 0 && ' Check the addresses and the health check.'}
        </Text>
        {blocking.slice(0, most).map((c) => (
          <Text size="sm" key={c.check}>
            <b className="mono">{c.destination}</b>, seen from {c.detail}
          </Text>
        ))}
        {blocking.length > most && <Text size="sm">and {blocking.length - most} more</Text>}
        {risky && (
          <Text size="sm">
            A changed address gets clients at once, even if it does not work. If it is not ready yet, add it as a
            further server, and remove the old one once the new one is up.
          </Text>
        )}
        <Button size="compact-sm" variant="default" onClick={saveAnyway}>
          {risky ? 'Send clients there anyway' : 'Save anyway'}
        </Button>
      </Stack>
    </Alert>
  )
}
