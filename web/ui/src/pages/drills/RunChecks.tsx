import { Alert, Stack, Text } from '@mantine/core'

import { type Check, bypassOf, hasPassed } from './findings'
import { Checks } from './Steps'

interface Props {
  checks?: readonly Check[]
}

/** The checks of a run, with those that passed folded away. */
export function RunChecks({ checks = [] }: Props) {
  const passed = checks.filter(hasPassed)
  const others = checks.filter((c) => !hasPassed(c))

  return (
    <Stack gap="xs">
      {others.length > 0 && <Checks checks={others} />}
      {passed.length > 0 && (
        <details className="reasons">
          <summary>
            {others.length > 0 && `${passed.length} of `}
            {checks.length === 1 ? '1 check' : `${checks.length} checks`} passed
          </summary>
          <Checks checks={passed} />
        </details>
      )}
    </Stack>
  )
}

/** The warning that a run's result does not hold for some clients. */
export function Bypass({ checks }: Props) {
  const text = bypassOf(checks)
  if (!text) return null

  return (
    <Alert variant="light" color="yellow" title="Meridian cannot move some clients">
      <Text size="sm">{text}.</Text>
    </Alert>
  )
}
