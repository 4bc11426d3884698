import { Alert, Stack, Text } from '@mantine/core'

import css from './Drills.module.css'
import { type Check, bypassOf, hasPassed, isUnchecked } from './findings'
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
          <summary>{passed.length === 1 ? '1 check' : `${passed.length} checks`} passed</summary>
          <Checks checks={passed} />
        </details>
      )}
    </Stack>
  )
}

/** The row of a report's summary that says what the drill could not see. */
export function NotChecked({ checks = [] }: Props) {
  const texts = checks.filter(isUnchecked).map((c) => c.text)
  if (texts.length === 0) return null

  return (
    <div className={css.unchecked} data-long>
      <dt>Not checked</dt>
      <dd>{texts.join('; ')}</dd>
    </div>
  )
}

/** The warning that a run's result does not hold for some clients. */
export function Bypass({ checks }: Props) {
  const text = bypassOf(checks)
  if (!text) return null

  return (
    <Alert variant="light" color="yellow" title="Some clients do not ask Meridian">
      <Text size="sm">{text}.</Text>
    </Alert>
  )
}
